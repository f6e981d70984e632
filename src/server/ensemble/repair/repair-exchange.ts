import { decodeNotification } from "../../../core/election/notification.ts";
import type { ElectionVote } from "../../../core/election/vote.ts";
import { isKnown } from "../../../core/quorum/quorum-view.ts";
import type { NotificationReceived, PeerReady } from "../../../core/zab/peer-io.ts";
import { JuteError } from "../../../protocol/jute-reader.ts";
import { RECORD_FRAME_BYTES } from "../../../storage/log/log-format.ts";
import { readFramedRecords } from "../../../storage/repair/framed-records.ts";
import { SafetyHalt } from "../safety/safety-halt.ts";
import { VoteScreen } from "../safety/vote-screen.ts";
import type { DataRepair } from "./data-repair.ts";
import { RecordFetcher } from "./record-fetcher.ts";
import type { RepairContext } from "./repair-context.ts";
import { encodeStandalone, type RepairMessage, repairMessageIn } from "./repair-wire.ts";

/** The most bytes of records in one reply. A notification may have twice as many. */
const SERVED_BYTES_MAX = 256 * 1024;

/**
 * Sits between the election links and the state machine. Members append *repair messages* to their election
 * notifications (docs/internals/repair.md#repair-messages), which the state machine does not know. This class answers a
 * damaged member's request for log records itself, and passes everything else, and the ticks, to three parts:
 *
 * - `RecordFetcher` requests the records that this member has lost, while it is damaged.
 * - `VoteScreen` keeps a vote from the state machine if counting it could lose data.
 * - `SafetyHalt` stops the service if a voter has proof that committed txns are missing.
 */
export class RepairExchange {
  readonly #context: RepairContext;
  readonly #halt: SafetyHalt;
  readonly #screen: VoteScreen;
  /** The newest request of each member for which the log is being read. Only one read runs for each member. */
  readonly #requests = new Map<number, RepairMessage>();
  /** The records that were last read for each member, so that the parts of a large one do not each read the log. */
  readonly #lastRead = new Map<number, { readonly after: number; readonly records: Uint8Array }>();
  readonly #repairFetcher: RecordFetcher | undefined;
  #cancelTick: (() => void) | undefined;
  #isClosed = false;

  constructor(context: RepairContext, repair: DataRepair | undefined) {
    this.#context = context;
    this.#repairFetcher = repair && new RecordFetcher(context, repair);
    this.#halt = new SafetyHalt(context);
    this.#screen = new VoteScreen(context, () => this.#fetcher?.holdsVotes);
  }

  /** Undefined unless this member is damaged. */
  get #fetcher(): RecordFetcher | undefined {
    return this.#repairFetcher?.repair.isDamaged ? this.#repairFetcher : undefined;
  }

  /** Schedules the next tick. Each tick calls this again, until {@link close}. */
  start(): void {
    if (this.#isClosed) return;
    const { config, ports } = this.#context;
    this.#cancelTick = ports.timer.after(config.sessions.tickTimeMs, () => {
      this.start();
      this.#lastRead.clear();
      for (const part of [this.#fetcher, this.#screen, this.#halt]) part?.tick();
    });
  }

  /**
   * Handles a notification from another server. Only a server in the configuration may request or supply records, or
   * halt this member. The vote of any other server still goes to the `VoteScreen`.
   */
  received(input: NotificationReceived): void {
    const { from, payload } = input;
    const vote = voteIn(payload);
    const message = repairMessageIn(payload);
    const isMember = isKnown(from, this.#context.machine.view);
    // Records, objections and their confirmations (`halted`) follow a notification that only carries them, so its vote
    // is not counted.
    if (vote === undefined) this.#context.step(input);
    else if (message?.kind === "records") {
      if (isMember) this.#fetcher?.replyReceived(from, message);
    } else if (message?.kind === "objection" || message?.kind === "halted") {
      if (isMember) this.#halt.received(from, message);
    } else {
      // This is a real vote. It comes with its sender's history, with a damaged sender's request for records, or alone.
      const request = message?.kind === "lineage" ? undefined : message;
      if (isMember) this.#halt.voteReceived(from);
      if (this.#screen.admits(input, vote, message) && isMember) {
        if (vote.state === "looking") this.#context.candidateSeen(vote.peerEpoch);
        if (request !== undefined) void this.#serve(from, request);
        this.#fetcher?.notified(from, vote, request);
      }
      // The screen keeps each member's vote that counts. It now passes on those that need not wait, earlier ones too.
      this.#screen.release();
    }
  }

  /** A notification could not be sent to that server. */
  unreachable(sid: number): void {
    this.#fetcher?.unreachable(sid);
    this.#screen.unreachable(sid);
  }

  /**
   * Has the network perform a Ready, after appending this member's history to each notification. A damaged member
   * appends its request for records instead.
   */
  perform(ready: PeerReady, network: { perform(ready: PeerReady): void }): void {
    const requests = this.#fetcher?.requestsIn(ready);
    const notify = ready.notify.map(({ to, payload }, at) => ({
      to,
      payload: this.#screen.outgoing(to, payload, requests?.[at]),
    }));
    network.perform(notify.length === 0 ? ready : { ...ready, notify });
    this.#halt.afterTurn();
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTick?.();
  }

  /**
   * Replies to a damaged member with the log records after the zxid `first.after`, without the `first.skip` bytes that
   * the member already has. Requests that arrive during the read start no second read. Only the newest of them is
   * served afterwards, and only if it asks for something else.
   */
  async #serve(to: number, first: RepairMessage): Promise<void> {
    const { machine, ports, storage, notify } = this.#context;
    const { recordBytesMax } = storage.storageFactory;
    // A request with the zxid -1 asks for no records. And a member skips only a part of one record, so a larger `skip`
    // is invalid.
    if (first.after < 0 || first.skip > recordBytesMax + RECORD_FRAME_BYTES) return;
    const isBusy = this.#requests.has(to);
    this.#requests.set(to, first);
    if (isBusy) return;
    const end = first.skip + SERVED_BYTES_MAX;
    const files = { disk: ports.disk, directory: storage.directory, recordBytesMax };
    const last = this.#lastRead.get(to);
    const isContinued = last?.after === first.after && first.skip > 0 && first.skip < last.records.length;
    const records = await (isContinued ? last.records : readFramedRecords(files, first.after, end));
    this.#lastRead.set(to, { after: first.after, records });
    const bytes = records.subarray(first.skip, end);
    notify(to, encodeStandalone(machine.sid, { ...first, kind: "records", bytes }));
    const newest = this.#requests.get(to)!;
    this.#requests.delete(to);
    if (newest.after !== first.after || newest.skip !== first.skip) void this.#serve(to, newest);
  }
}

/** Returns the vote in a notification, or undefined if it is invalid. The state machine reports invalid ones. */
function voteIn(payload: Uint8Array): ElectionVote | undefined {
  try {
    return decodeNotification(payload);
  } catch (error) {
    if (error instanceof JuteError || error instanceof RangeError) return undefined;
    throw error;
  }
}
