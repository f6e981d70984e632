import { Buffer } from "node:buffer";
import { NEXT_STEPS } from "../../../admin/safety-report.ts";
import { memberOf } from "../../../core/quorum/membership.ts";
import { type EpochStart, hasEpoch } from "../../../core/zab/lineage/lineage.ts";
import type { LineageTracker } from "../../../core/zab/lineage/lineage-tracker.ts";
import { ZXID_NONE } from "../../../protocol/zxid.ts";
import type { ExchangeLinks, RepairContext } from "../repair/repair-context.ts";
import { encodeStandalone, type RepairMessage } from "../repair/repair-wire.ts";

const REMINDER_MS = 60_000;

type EpochName = Pick<EpochStart, "epoch" | "id">;

/**
 * Halts the servers whose history lacks txns that a voter knows to be committed (decision 44). That voter repeats its
 * objection every tick, and they confirm it. Nothing is stored: the halt ends when the voter falls silent.
 */
export class SafetyHalt {
  readonly #context: RepairContext;
  readonly #links: ExchangeLinks;
  readonly #tracker: LineageTracker;
  #announced: EpochName | undefined;
  /** For how many more ticks another voter's objection, and the confirmation of this member's, remain valid. */
  #objectionTicks = 0;
  #confirmationTicks = 0;
  #logged = { state: "", atMs: 0 };
  #cancelTick: (() => void) | undefined;
  #isStopped = false;

  constructor(context: RepairContext, links: ExchangeLinks, tracker: LineageTracker) {
    this.#context = context;
    this.#links = links;
    this.#tracker = tracker;
  }

  /** The epoch to which this member objects. */
  get #objection(): EpochName | undefined {
    const { rejection } = this.#tracker;
    return rejection?.objects ? rejection.epochs.at(-1) : undefined;
  }

  /** Called after each turn of the state machine. Announces a new objection at once. */
  afterTurn(): void {
    if (this.#tracker.rejection === undefined) return;
    if (!isSame(this.#objection, this.#announced)) this.#announce();
    this.#schedule();
  }

  /** A member that has just started must learn of a halt before it elects a leader. */
  voteReceived(from: number): void {
    if (this.#objection !== undefined && this.#confirmationTicks > 0)
      this.#send(from, "objection", this.#objection);
  }

  /** Handles an objection, or the confirmation of this member's own. */
  received(from: number, { kind, bytes }: RepairMessage): void {
    if (bytes.length !== 12) return;
    const fields = Buffer.from(bytes);
    const start = { epoch: fields.readInt32BE(0), id: Number(fields.readBigInt64BE(4)) };
    const ticks = Math.max(3, this.#context.config.ensemble.syncLimitTicks);
    if (kind === "halted") {
      if (!isSame(start, this.#objection)) return;
      this.#confirmationTicks = ticks;
      if (this.#objectionTicks === 0)
        this.#show(this.#context.config.files.serverId, this.#tracker.rejection!.detail);
      return;
    }
    if (memberOf(this.#links.view().committed, from)?.peerType !== "participant") return;
    if (hasEpoch(this.#tracker.lineage, start)) {
      this.#send(from, "halted", start);
      this.#show(
        from,
        `server ${from} holds committed txns that are missing from this history (epoch ${start.epoch})`,
      );
      if (this.#objectionTicks === 0)
        this.#links.step({ kind: "halt", reason: "the members have different histories" });
      this.#objectionTicks = ticks;
    } else if (this.#tracker.isEntering(start) && this.#objectionTicks === 0) {
      // The epoch is not established yet, so a new election with the objector loses nothing.
      this.#links.step({ kind: "halt", reason: `server ${from} holds txns that the elected leader lacks` });
      this.#links.step({ kind: "resume" });
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTick?.();
  }

  #show(server: number, detail: string): void {
    this.#tracker.halt = { state: "halted", reason: "committed-txns-missing", server, detail };
    this.#log();
    this.#schedule();
  }

  /** Logs the state when it changes, and then once a minute. */
  #log(): void {
    const { config, ports, timeline } = this.#context;
    const { state = "", detail = "" } = this.#tracker.status(config.files.serverId) ?? {};
    const atMs = ports.clock.now().elapsedMs;
    const isNew = state !== this.#logged.state;
    if (!isNew && atMs - this.#logged.atMs < REMINDER_MS) return;
    this.#logged = { state, atMs };
    if (state === "") return;
    const what = state === "halted" ? "has stopped serving to protect data" : "stays out of the ensemble";
    ports.log.error({}, `this server ${what}: ${detail}. ${NEXT_STEPS[state]}`);
    if (isNew) timeline.add("start", "warn", `This server ${what}: ${detail}`);
  }

  #schedule(): void {
    if (this.#cancelTick !== undefined || this.#isStopped) return;
    const { config, ports } = this.#context;
    this.#cancelTick = ports.timer.after(config.sessions.tickTimeMs, () => {
      this.#cancelTick = undefined;
      this.#tick();
    });
  }

  #tick(): void {
    this.#announce();
    if (this.#confirmationTicks > 0) this.#confirmationTicks--;
    if (this.#objectionTicks > 0 && --this.#objectionTicks === 0) {
      this.#context.ports.log.warn(
        {},
        "no running voter objects to this history any more: looking for a leader again",
      );
      this.#links.step({ kind: "resume" });
    }
    const ticksLeft = this.#objectionTicks + this.#confirmationTicks;
    if (ticksLeft === 0) this.#tracker.halt = undefined;
    this.#log();
    if (ticksLeft > 0 || this.#tracker.rejection !== undefined) this.#schedule();
  }

  #announce(): void {
    const objection = this.#objection;
    this.#announced = objection;
    if (objection !== undefined)
      for (const sid of this.#links.others()) this.#send(sid, "objection", objection);
  }

  #send(to: number, kind: "objection" | "halted", { epoch, id }: EpochName): void {
    const bytes = Buffer.alloc(12);
    bytes.writeInt32BE(epoch, 0);
    bytes.writeBigInt64BE(BigInt(id), 4);
    const { serverId } = this.#context.config.files;
    this.#links.notify(to, encodeStandalone(serverId, { kind, after: ZXID_NONE, skip: 0, bytes }));
  }
}

function isSame(a: EpochName | undefined, b: EpochName | undefined): boolean {
  return a?.epoch === b?.epoch && a?.id === b?.id;
}
