import { expect } from "vitest";
import type { Rng } from "../../../../src/base/ports.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { runScript } from "../actor.ts";
import { TappedServer } from "../contract/tapped-server.ts";
import type { Process } from "../scenario.ts";
import { type Call, type Instance, PATH, type Program } from "./program.ts";

const CALLS_MAX = 14;
const FAULTS_MAX = 5;
/** A round trip takes 2 ms, so the short times end between two requests of a call. */
const TIMES_MS = [0, 1, 2, 3, 5, 7, 9, 13, 40, 300, 1500];
/** The longest wait for a reply after a deadline, which is that of `decide`. */
const LATE_MS_MAX = 2002;
const PENDING_CALLS_MAX = 30;
const QUIET_MS = 8000;
const REJECTIONS = ["AbortError", "DeadlineError", "ClosedError", "MisuseError"];

interface Participant {
  readonly actor: Process;
  readonly instance: Instance;
  abort: AbortController;
  isClosed: boolean;
}

/** Two processes call one recipe in a random order, while faults meet random requests. */
export class OrderRun {
  readonly #program: Program;
  readonly #rng: Rng;
  readonly #server = new TappedServer();
  readonly #observer = this.#server.connect("observer");
  readonly #calls: Call[] = [];
  readonly #settled: Promise<unknown>[] = [];
  readonly #trace: string[] = [];
  readonly #violations: string[] = [];
  #faultsLeft: number;

  constructor(program: Program, seed: number) {
    this.#program = program;
    this.#rng = createPrng(seed);
    this.#faultsLeft = this.#rng.below(FAULTS_MAX + 1);
  }

  /** Resolves with the violations, followed by the steps that led to them. */
  async run(): Promise<string[]> {
    await runScript(this.#server.clock, 200_000, this.#script()).catch((error) =>
      this.#violations.push(String(error)),
    );
    return this.#violations.length === 0 ? [] : [...this.#violations, this.#trace.join("; ")];
  }

  async #script(): Promise<void> {
    const observer = this.#observer;
    const shared = new Set<object>();
    const participants = ["a", "b"].map((id) => this.#join(id, shared));
    await observer.zk.create(PATH);
    for (let left = 2 + this.#rng.below(CALLS_MAX); left > 0; left--) {
      const settled = this.#callAny(participants[this.#pick([0, 0, 1])]!);
      const pause = observer.sleep(this.#pick(TIMES_MS));
      await this.#pick([undefined, pause, Promise.race([settled, pause])]);
    }
    if (this.#rng.below(3) > 0) {
      await this.#quiet();
      for (const { actor, instance, isClosed } of participants) {
        const calls = this.#calls.filter(({ process }) => process === actor.id);
        if (!isClosed) await instance.verify?.(calls, observer);
      }
    }
    await Promise.all(participants.map((participant) => this.#end(participant)));
    await Promise.all(this.#settled);
    await Promise.all(participants.map(({ instance }) => instance.release?.()));
    await this.#quiet();
    for (const { actor } of participants) await this.#checkLeftovers(actor);
    await this.#program.verify?.(this.#calls, observer);
  }

  #join(id: string, shared: Set<object>): Participant {
    const actor = this.#server.connect(id, { pendingCallsMax: PENDING_CALLS_MAX });
    const instance = this.#program.create(actor, shared);
    const participant = { actor, instance, abort: new AbortController(), isClosed: false };
    actor.route.onRequest = (frame) => this.#inject(participant, frame.readInt32BE(4));
    return participant;
  }

  #inject(participant: Participant, opCode: number): "loseRequest" | "loseReply" | undefined {
    if (this.#faultsLeft === 0 || opCode === OpCode.whoAmI || this.#rng.below(6) > 0) return undefined;
    this.#faultsLeft--;
    const { route, nowMs, zk, id } = participant.actor;
    const fault = this.#pick(["loseRequest", "loseReply", "stall", "expiry", "abort", "burst"] as const);
    this.#log(`${id} ${fault} at op ${opCode}`);
    if (fault === "stall")
      route.stalledUntilMs = Math.max(route.stalledUntilMs, nowMs + this.#pick([20, 1500]));
    else if (fault === "expiry") this.#server.step({ kind: "endSession", session: zk.session!.id });
    else if (fault === "abort") this.#server.clock.soon(() => this.#abort(participant));
    else if (fault === "burst") this.#server.clock.soon(() => fillPendingCalls(participant.actor));
    else {
      route.offlineUntilMs = nowMs + this.#pick(TIMES_MS);
      return fault;
    }
    return undefined;
  }

  #abort(participant: Participant): void {
    participant.abort.abort();
    participant.abort = new AbortController();
  }

  #callAny(participant: Participant): Promise<unknown> {
    const { actor, instance } = participant;
    const [name, method] =
      this.#rng.below(15) === 0
        ? (["end", () => this.#end(participant)] as const)
        : this.#pick(Object.entries(instance.calls));
    const deadlineMs = this.#pick([undefined, this.#pick(TIMES_MS)]);
    const signal = instance.close && this.#rng.below(2) === 0 ? undefined : participant.abort.signal;
    const call: Call = {
      process: actor.id,
      name,
      text: `${actor.id}${this.#calls.length}`,
      state: "pending",
    };
    const startedMs = actor.nowMs;
    const run = async (): Promise<void> => {
      try {
        call.value = await method({ deadlineMs, signal }, call.text);
        call.state = "resolved";
      } catch (error) {
        call.state = this.#stateAfter(error as Error);
      }
      this.#log(`${call.text} ${call.state}`);
      if (method.length > 0 && deadlineMs !== undefined && actor.nowMs > startedMs + deadlineMs + LATE_MS_MAX)
        this.#violations.push(`${call.text} outlasts its deadline`);
    };
    this.#log(`${call.text} ${name}(${deadlineMs ?? ""})`);
    this.#calls.push(call);
    const settled = run();
    this.#settled.push(settled);
    return settled;
  }

  #stateAfter(error: Error & { code?: string; outcome?: string }): Call["state"] {
    if (error.outcome === "unknown") return "unknown";
    const permitted = [...REJECTIONS, ...(this.#program.rejections ?? [])];
    if (!permitted.includes(error.name) && !permitted.includes(error.code!))
      this.#violations.push(`a call rejects with ${error}`);
    return "rejected";
  }

  async #end(participant: Participant): Promise<void> {
    this.#log(`${participant.actor.id} ends`);
    if (participant.instance.close === undefined) return this.#abort(participant);
    participant.isClosed = true;
    await participant.instance.close();
  }

  /** Lets further faults meet the cleanups, and then waits without faults. */
  async #quiet(): Promise<void> {
    await this.#observer.sleep(2000);
    this.#faultsLeft = 0;
    await this.#observer.sleep(QUIET_MS);
  }

  async #checkLeftovers({ zk, route, timers }: Process): Promise<void> {
    expect(timers.size, "timers").toBe(0);
    expect(this.#server.machine.watches.pathCountOf(route.connection), "watches").toBe(0);
    expect(await zk.ephemerals(), "ephemerals").toEqual([]);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#rng.below(choices.length)]!;
  }

  #log(step: string): void {
    this.#trace.push(`${Math.round(this.#observer.nowMs)} ${step}`);
  }
}

/** Keeps the client at its limit of pending calls for two round trips, with a request that no recipe sends. */
function fillPendingCalls({ zk }: Process): void {
  const fill = (): Promise<unknown> =>
    Promise.any(Array.from({ length: PENDING_CALLS_MAX }, () => zk.whoAmI())).catch(() => {});
  void fill().then(fill);
}
