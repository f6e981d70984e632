import type { Clock, Timer } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { fixedBudget } from "../../../src/core/memory/memory-budget.ts";
import { HeldClients } from "../../../src/core/pipeline/hold/held-clients.ts";
import type { MachineOptions } from "../../../src/core/pipeline/machine-options.ts";
import { Outbox } from "../../../src/core/pipeline/replies/outbox.ts";
import { ServerMachine } from "../../../src/core/pipeline/server-machine.ts";
import type { LimitOptions } from "../../../src/core/pipeline/server-options.ts";
import type { ConnectionOutput, Input, LogEntry, Ready } from "../../../src/core/ready.ts";
import { Database } from "../../../src/core/tree/database.ts";
import { Gateway } from "../../../src/server/clients/gateway.ts";
import { OutputRoom } from "../../../src/server/memory/output-room.ts";
import { type Machine, Replica } from "../../../src/server/replica.ts";
import { serverOptions } from "../core/server-options.ts";

export const TICK_MS = 200;
/** The size at which one connection's inbox is full. */
export const INBOX_BYTES: number = 64 * 1024;

/** The production machine, host loop and gateway. The test controls the disk, the quorum and the length of a turn. */
export class FlowServer implements Machine {
  readonly gateway: Gateway;
  readonly timer: Timer;
  machine: ServerMachine;
  turnMs = 0;
  hasQuorum = true;
  /** When the leader last heard of the sessions, and how long its confirmation takes. */
  reportedMs = 0;
  confirmationMs = 0;
  isDiskStalled = false;
  /** What the server measures. `output.check(true)` applies a change at once. */
  readonly memory = {
    limitBytes: 2 ** 30,
    processBytes: 0,
    socketBytes: 0,
    backlogBytes: 0,
    backlogBytesMax: 2 ** 30,
    unsharedBytes: 0,
  };
  readonly output: OutputRoom;
  readonly #clock: Clock;
  readonly #outbox = new Outbox();
  readonly #options: MachineOptions;
  readonly #replica: Replica;
  #held: HeldClients | undefined;
  #unflushed: LogEntry | undefined;

  constructor(clock: Clock & Timer, limits: Partial<LimitOptions> = {}) {
    const fail = (error: unknown): never => {
      throw error;
    };
    const server = serverOptions({ tickTimeMs: TICK_MS, limits });
    const output = (this.output = new OutputRoom(() => this.memory, clock));
    const budget = { ...fixedBudget(Number.POSITIVE_INFINITY), bufferBytesMax: 4 * INBOX_BYTES, output };
    this.#clock = clock;
    this.timer = { after: clock.after.bind(clock), soon: (callback) => clock.after(this.turnMs, callback) };
    this.#options = {
      server,
      database: new Database({ ...server, budget, emulate353TTLNodes: false, onDigestMismatch: fail }),
      rng: createPrng(1),
      startedAt: clock.now(),
      outbox: this.#outbox,
      hasLeases: true,
      // Only the leases use it, so the machine commits and expires like a standalone server.
      leader: {
        forward: fail,
        revalidateSession: fail,
        confirmSessions: (confirmed) => {
          if (!this.hasQuorum) return;
          this.reportedMs = clock.now().elapsedMs;
          if (this.confirmationMs === 0) confirmed();
          else clock.after(this.confirmationMs, confirmed);
        },
      },
    };
    this.machine = new ServerMachine(this.#options);
    const gateway = (this.gateway = new Gateway({
      nowMs: () => clock.now().elapsedMs,
      step: (input) => this.#replica.step(input),
      isPausing: (id) => this.machine.isPausing(id),
      respondToCommand: async (_word, _argument, client) => void client.send(Buffer.from("Mode: standalone")),
      dropped() {},
    }));
    gateway.limitOutput(output);
    this.#replica = new Replica({
      machine: this,
      clock,
      timer: this.timer,
      failed: fail,
      observe() {},
      handlers: {
        append: (entries) => {
          this.#unflushed = entries.at(-1);
          clock.after(1, () => this.isDiskStalled || this.resumeDisk());
        },
        send: (output) => gateway.send(output),
        pauseReading: (id) => gateway.pauseReading(id),
        resumeReading: (id) => gateway.resumeReading(id),
        reportTaken: (id) => gateway.reportTaken(id),
        report(event) {
          if (event.kind === "outputQueried") gateway.checkOutput(event.connection);
          if (event.kind === "outputExtended") gateway.extendOutput(event.connection);
        },
      },
    });
    this.#replica.start();
  }

  resumeDisk(): void {
    this.isDiskStalled = false;
    if (this.#unflushed !== undefined) this.#replica.step({ kind: "persisted", zxid: this.#unflushed.zxid });
    this.#unflushed = undefined;
  }

  beginElection(): void {
    this.#outbox.withhold();
    const options = { ...this.#options, startedAt: this.#clock.now() };
    this.#held = new HeldClients(options, this.machine.detachClients(), Number.POSITIVE_INFINITY);
  }

  endElection(): void {
    const clients = this.#held!.detachClients();
    const startedAt = this.#clock.now();
    this.#held = undefined;
    this.machine = new ServerMachine({ ...this.#options, startedAt, watches: clients.watches });
    this.#outbox.release();
    this.machine.adopt(clients, startedAt);
    this.#replica.step({ kind: "tick" });
  }

  step(input: Input): void {
    this.#held?.at(this.#clock.now());
    (this.#held ?? this.machine).step(input, this.#clock.now());
    (this.#held ?? this.machine).checkInvariants();
  }

  takeReady(): Ready {
    return this.#outbox.take();
  }

  reuse(output: ConnectionOutput): void {
    this.#outbox.reuse(output);
  }

  get nextDeadline(): number {
    return (this.#held ?? this.machine).nextDeadline;
  }
}
