import type { Instant } from "../../src/base/ports.ts";
import { Peer } from "../../src/core/zab/peer.ts";
import type { PeerInput, PeerReady } from "../../src/core/zab/peer-io.ts";

/** Plants a bug by altering the inputs and outputs of one member's state machine. */
export interface PeerMutation {
  /** Returns the inputs that the machine receives in place of `input`, in order. */
  step?(input: PeerInput, peer: Peer): readonly PeerInput[];
  /** Returns the actions that the host performs in place of `ready`. */
  ready?(ready: PeerReady, peer: Peer): PeerReady;
  /** Returns extra inputs to deliver before the machine's next input. */
  injected?(): readonly PeerInput[];
}

export interface PeerHooks {
  /** A planted bug tests the checkers, so the invariants of the machines must not find it first. */
  readonly hasPlantedBug?: boolean;
  /** Called when a new state machine is first used. Returns the mutation to apply to it, if any. */
  created(peer: Peer): PeerMutation | undefined;
  /** Called after each step of any machine. */
  stepped?(input: PeerInput): void;
}

/** The hooks of the run in progress. */
let current: PeerHooks | undefined;
let isPatched = false;

/**
 * Gives the simulator access to the state machines that the production host creates, so that production code needs no
 * test hooks. It patches the prototype of Peer, so runs must not overlap. Returns a function that removes the hooks.
 */
export function hookPeers(hooks: PeerHooks): () => void {
  // The patch stays, because each change of a prototype makes V8 discard the optimized code that depends on it.
  if (!isPatched) patchPeer();
  isPatched = true;
  current = hooks;
  return () => {
    current = undefined;
  };
}

function patchPeer(): void {
  const { step, takeReady } = Peer.prototype;
  const mutations = new WeakMap<Peer, PeerMutation | null>();
  const mutationOf = (peer: Peer): PeerMutation | null => {
    let known = mutations.get(peer);
    if (known === undefined) mutations.set(peer, (known = current?.created(peer) ?? null));
    return known;
  };
  Peer.prototype.step = function (this: Peer, input: PeerInput, now: Instant): void {
    const mutation = mutationOf(this);
    if (mutation === null) {
      step.call(this, input, now);
      if (current?.hasPlantedBug !== true) this.checkInvariants();
    } else {
      for (const injected of mutation.injected?.() ?? []) step.call(this, injected, now);
      for (const each of mutation.step?.(input, this) ?? [input]) step.call(this, each, now);
    }
    current?.stepped?.(input);
  };
  Peer.prototype.takeReady = function (this: Peer): PeerReady {
    const ready = takeReady.call(this);
    return mutationOf(this)?.ready?.(ready, this) ?? ready;
  };
}
