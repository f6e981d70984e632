import type { Rng } from "../../src/base/ports.ts";
import type { PeerMutation } from "../observe/peer-hooks.ts";
import type { WorkloadAction, WorkloadClient } from "../run/ensemble-workload.ts";
import type { Shape } from "../shapes/shape.ts";
import type { VirtualClock } from "../virtual/virtual-clock.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";
import type { VirtualNetwork } from "../virtual/virtual-network.ts";
import type { World } from "../world.ts";

/**
 * What two clients do while there may be two leaders: one writes through the new leader, one reads from the old one.
 */
export interface PartitionActions {
  readonly write: WorkloadAction;
  readonly read: WorkloadAction;
}

/** The components of a run on which a feature acts. */
export interface FeatureContext {
  readonly rng: Rng;
  readonly clock: VirtualClock;
  readonly network: VirtualNetwork;
  readonly world: World;
  readonly shape: Shape;
  readonly members: readonly VirtualMember[];
  /** A client that is idle unless the shape has an operator. */
  readonly operator: WorkloadClient;
  readonly partitionActions: PartitionActions;
  /** Creates a client that connects only to this server. */
  createClient(name: string, sid: number): WorkloadClient;
  /** Adds a line to the trace, from `FAULT`, `OPERATOR` or a client. */
  logEvent(who: string, text: string): void;
  /** Counts an event for the summary. */
  count(what: string): void;
  restartLater(member: VirtualMember): void;
  /** Advances time until `isDone` holds. Returns false after `ms`, or if a checker fails. */
  advanceUntil(ms: number, isDone: () => boolean): Promise<boolean>;
}

/** A fault or an operator's action that only some modes have. The nemesis mixes it with its own faults. */
export interface Feature {
  /** Its frequency, relative to the weights in nemesis.ts. */
  readonly weight: number;
  /** Acts once, if that is possible now. */
  inject(): void;
  /** Cancels what it has scheduled. It runs when the faults end. */
  stop?(): void;
  /** Reverts what the servers cannot recover from by themselves. It runs after the last fault. */
  finish(): Promise<void>;
  /** Whether a fault keeps the server of this client from closing its connection. */
  hidesClose?(client: string): boolean;
  /** Returns a hook for the state machine of a server that has just started. */
  mutate?(sid: number): PeerMutation;
}

/** Returns a random element, or undefined if there is none. */
export function pick<T>(from: readonly T[], rng: Rng): T | undefined {
  return from.length === 0 ? undefined : from[rng.below(from.length)];
}
