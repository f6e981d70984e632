import { isKnown } from "../../../core/quorum/quorum-view.ts";
import type { Peer } from "../../../core/zab/peer.ts";
import type { NotificationReceived, PeerReady } from "../../../core/zab/peer-io.ts";
import { RECORD_FRAME_BYTES } from "../../../storage/log/log-format.ts";
import { readFramedRecords } from "../../../storage/repair/framed-records.ts";
import { SafetyHalt } from "../safety/safety-halt.ts";
import { VoteScreen } from "../safety/vote-screen.ts";
import type { DataRepair } from "./data-repair.ts";
import type { RecordFetcher } from "./record-fetcher.ts";
import type { ExchangeLinks, RepairContext } from "./repair-context.ts";
import {
  encodeDonatedRecords,
  type RepairMessage,
  repairMessageIn,
  SERVED_BYTES_MAX,
} from "./repair-wire.ts";
import { VoteFilter } from "./vote-filter.ts";

/**
 * Sits between the election links and the state machine. It supplies log records to damaged members, and lets this
 * member fetch records while it is damaged itself. It also passes on the histories and objections of `safety/`.
 */
export class RepairExchange {
  readonly #context: RepairContext;
  readonly #links: ExchangeLinks;
  readonly #fetcher: RecordFetcher | undefined;
  readonly #halt: SafetyHalt;
  readonly #screen: VoteScreen;
  readonly #votes: VoteFilter;
  /** The newest request of each member that is being served. The log is read once at a time for each of them. */
  readonly #requests = new Map<number, RepairMessage>();

  constructor(context: RepairContext, machine: Peer, links: ExchangeLinks, repair: DataRepair | undefined) {
    this.#context = context;
    this.#links = links;
    this.#fetcher = repair?.createFetcher(context, links);
    this.#halt = new SafetyHalt(context, links, machine.lineage!);
    this.#screen = new VoteScreen(context, links, machine);
    this.#votes = new VoteFilter(context, links, machine);
  }

  /** Handles a notification from another server. */
  received(input: NotificationReceived): void {
    const message = repairMessageIn(input.payload);
    const isMember = isKnown(input.from, this.#links.view());
    const fetcher = isMember && this.#fetcher?.isActive ? this.#fetcher : undefined;
    if (message?.kind === "records") {
      fetcher?.answered(input.from, message);
      return;
    }
    if (message?.kind === "objection" || message?.kind === "halted") {
      if (isMember) this.#halt.received(input.from, message);
      return;
    }
    const isLineage = message?.kind === "lineage";
    const request = isLineage ? undefined : message;
    if (isMember) this.#halt.voteReceived(input.from);
    if (!this.#screen.admits(input, isLineage ? message.bytes : undefined)) return;
    if (request !== undefined && isMember) void this.#serve(input.from, request);
    if (fetcher !== undefined) fetcher.notified(input, request);
    else if (isMember) this.#votes.notified(input, request);
    else this.#links.step(input);
  }

  /** A notification could not be sent to that server. */
  unreachable(sid: number): void {
    if (this.#fetcher?.isActive) this.#fetcher.unreachable(sid);
  }

  /** Called when the decisions of a turn have been carried out. */
  afterTurn(): void {
    this.#halt.afterTurn();
  }

  /** Returns the decisions of a turn, with this member's lineage, or its request for records, in its notifications. */
  withRequests(ready: PeerReady): PeerReady {
    const requests = this.#fetcher?.isActive ? this.#fetcher.withRequests(ready).notify : undefined;
    if (ready.notify.length === 0) return ready;
    const notify = ready.notify.map(({ to, payload }, at) =>
      requests !== undefined && !this.#screen.excludes(to)
        ? requests[at]!
        : { to, payload: this.#screen.outgoing(to, payload) },
    );
    return { ...ready, notify };
  }

  close(): void {
    this.#fetcher?.stop();
    this.#halt.stop();
    this.#votes.stop();
  }

  async #serve(to: number, first: RepairMessage): Promise<void> {
    const { config, ports, storage } = this.#context;
    const { recordBytesMax } = storage.storageFactory;
    if (first.after < 0 || first.skip > recordBytesMax + RECORD_FRAME_BYTES) return;
    const isBusy = this.#requests.has(to);
    this.#requests.set(to, first);
    if (isBusy) return;
    const end = first.skip + SERVED_BYTES_MAX;
    const files = { disk: ports.disk, directory: storage.directory, recordBytesMax };
    const records = await readFramedRecords(files, first.after, end);
    this.#links.notify(
      to,
      encodeDonatedRecords(config.files.serverId, first, records.subarray(first.skip, end)),
    );
    const newest = this.#requests.get(to)!;
    this.#requests.delete(to);
    if (newest.after !== first.after || newest.skip !== first.skip) void this.#serve(to, newest);
  }
}
