import { Buffer } from "node:buffer";
import { hasEpoch } from "../../../core/zab/lineage/lineage.ts";
import { readLineage, writeLineage } from "../../../core/zab/lineage/lineage-codec.ts";
import type { HistoryConflict, LineageTracker } from "../../../core/zab/lineage/lineage-tracker.ts";
import type { PeerReady } from "../../../core/zab/peer-io.ts";
import { JuteError, JuteReader } from "../../../protocol/jute-reader.ts";
import { JuteWriter } from "../../../protocol/jute-writer.ts";
import { ZXID_NONE } from "../../../protocol/zxid.ts";
import type { ExchangeLinks, RepairContext } from "../repair/repair-context.ts";
import { encodeStandalone, type RepairMessage, withRepairMessage } from "../repair/repair-wire.ts";

const REMINDER_MS = 60_000;
const RECOVER =
  "Run `menagerie recover` to compare the members and choose a history. See docs/guides/recovery.md";

/**
 * Stops service while two running members have histories of which neither contains the other (decision 44). The member
 * that has rejected a leader repeats its objection every tick. Those that have the rejected history halt and confirm
 * it, upon which the objector halts too. Nothing is stored: the halt ends when the other side falls silent.
 */
export class SafetyHalt {
  readonly #context: RepairContext;
  readonly #links: ExchangeLinks;
  readonly #tracker: LineageTracker;
  #announced: HistoryConflict | undefined;
  /** The halt lasts for this many more ticks, unless it is renewed. */
  #ticksLeft = 0;
  #loggedAtMs = Number.NEGATIVE_INFINITY;
  #cancelTick: (() => void) | undefined;
  #isStopped = false;

  constructor(context: RepairContext, links: ExchangeLinks, tracker: LineageTracker) {
    this.#context = context;
    this.#links = links;
    this.#tracker = tracker;
  }

  /** Called after each turn of the state machine. Announces a new objection at once. */
  afterTurn(): void {
    if (this.#tracker.conflict === this.#announced) return;
    this.#announced = this.#tracker.conflict;
    this.#announce();
    this.#schedule();
  }

  /** Adds this member's lineage to the notifications of a turn, so that a conflict shows before anybody serves. */
  withLineage(ready: PeerReady): PeerReady {
    const { lineage } = this.#tracker;
    if (ready.notify.length === 0 || lineage.epochs.length === 0) return ready;
    const writer = new JuteWriter(64);
    writeLineage(writer, lineage);
    const message = { kind: "lineage", after: ZXID_NONE, skip: 0, bytes: writer.bytes() } as const;
    const notify = ready.notify.map(({ to, payload }) => ({
      to,
      payload: withRepairMessage(payload, message),
    }));
    return { ...ready, notify };
  }

  /** Handles a member's vote, and the lineage that came with it. */
  voteReceived(from: number, lineage: Uint8Array | undefined): void {
    const { conflict } = this.#tracker;
    if (conflict !== undefined && this.#ticksLeft > 0) this.#send(from, "objection", conflict);
    if (lineage !== undefined) this.#compare(from, lineage);
  }

  /** Handles an objection, or the confirmation of this member's own. */
  received(from: number, { kind, bytes }: RepairMessage): void {
    if (bytes.length !== 12) return;
    const fields = Buffer.from(bytes);
    const start = { epoch: fields.readInt32BE(0), id: Number(fields.readBigInt64BE(4)) };
    const { conflict, lineage } = this.#tracker;
    if (kind === "halted") {
      if (conflict?.epoch === start.epoch && conflict.id === start.id)
        this.#halt(this.#context.config.files.serverId, conflict.reason);
    } else if (hasEpoch(lineage, start)) {
      this.#send(from, "halted", start);
      this.#halt(
        from,
        `server ${from} holds txns that may have been acknowledged to clients and are missing here. Epoch ` +
          `${start.epoch} or an earlier one began without them, because members had lost data. ${RECOVER}`,
      );
    } else if (this.#tracker.isEntering(start)) {
      // The epoch is not established yet, so a new election with the objector loses nothing.
      this.#links.step({ kind: "halt", reason: `server ${from} holds txns that the elected leader lacks` });
      this.#links.step({ kind: "resume" });
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTick?.();
  }

  #compare(from: number, bytes: Uint8Array): void {
    try {
      this.#links.step({ kind: "lineageReceived", from, lineage: readLineage(new JuteReader(bytes)) });
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      this.#context.ports.log.warn({}, `server ${from} has sent a malformed lineage: ${error.message}`);
    }
  }

  #halt(server: number, reason: string): void {
    this.#tracker.status = { state: "halted", reason: "committed-txns-missing", server, detail: reason };
    const { config, ports, timeline } = this.#context;
    const isNew = this.#ticksLeft === 0;
    this.#ticksLeft = Math.max(3, config.ensemble.syncLimitTicks);
    this.#schedule();
    const nowMs = ports.clock.now().elapsedMs;
    if (isNew || nowMs - this.#loggedAtMs >= REMINDER_MS) {
      this.#loggedAtMs = nowMs;
      ports.log.error({}, `this server has stopped serving to protect data: ${reason}`);
    }
    if (!isNew) return;
    timeline.add("start", "warn", `Stopped serving to protect data: ${reason}`);
    this.#links.step({ kind: "halt", reason: "the members have different histories" });
  }

  #schedule(): void {
    const isNeeded = this.#ticksLeft > 0 || this.#tracker.conflict !== undefined;
    if (this.#cancelTick !== undefined || this.#isStopped || !isNeeded) return;
    const { config, ports } = this.#context;
    this.#cancelTick = ports.timer.after(config.sessions.tickTimeMs, () => {
      this.#cancelTick = undefined;
      this.#announce();
      if (this.#ticksLeft > 0 && --this.#ticksLeft === 0) {
        this.#tracker.status = undefined;
        ports.log.warn({}, "no running member has a different history any more: looking for a leader again");
        this.#links.step({ kind: "resume" });
      }
      this.#schedule();
    });
  }

  #announce(): void {
    const { conflict } = this.#tracker;
    if (conflict === undefined) return;
    for (const sid of this.#links.others()) this.#send(sid, "objection", conflict);
  }

  #send(
    to: number,
    kind: "objection" | "halted",
    { epoch, id }: Pick<HistoryConflict, "epoch" | "id">,
  ): void {
    const bytes = Buffer.alloc(12);
    bytes.writeInt32BE(epoch, 0);
    bytes.writeBigInt64BE(BigInt(id), 4);
    const { serverId } = this.#context.config.files;
    this.#links.notify(to, encodeStandalone(serverId, { kind, after: ZXID_NONE, skip: 0, bytes }));
  }
}
