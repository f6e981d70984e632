import { channel } from "node:diagnostics_channel";
import type { Tracer } from "../../base/open-telemetry.ts";
import { performance, queueMicrotask, wallMs } from "../../base/real-time.ts";
import type { PipelinePoint, RequestObserver } from "../../core/pipeline/accounting/request-observer.ts";
import type { Request } from "../../core/pipeline/connections/connection.ts";
import type { LogEntry } from "../../core/ready.ts";
import { JuteReader } from "../../protocol/jute-reader.ts";
import { opName } from "../../protocol/opcode.ts";
import { TxnHeader } from "../../protocol/records/txn.ts";
import type { SessionId } from "../../protocol/session-id.ts";
import { type Zxid, zxidText } from "../../protocol/zxid.ts";
import { BoundedMap } from "./bounded-map.ts";
import type { RequestEvent, RequestStage } from "./request-event.ts";
import { RequestSpans, TRACED_REQUESTS_MAX } from "./request-spans.ts";
import type { StageTimes } from "./stage-times.ts";

const requests = channel("menagerie:server:request");
const { timeOrigin } = globalThis.performance;
/** A larger difference between the two clocks means that the wall clock has been stepped. */
const DRIFT_MS_MAX = 1000;

type Identity = Pick<RequestEvent, "sessionId" | "xid" | "operation" | "zxid">;

interface Proposal {
  readonly identity: Identity;
  /** The servers that are known to have it on disk. */
  readonly durableOn: number[];
}

/** Turns what the core reports into events for the diagnostics channel, into spans, and into times by stage. */
export class RequestTracing implements RequestObserver {
  #originMs = timeOrigin;
  readonly #serverId: number;
  readonly #spans: RequestSpans | undefined;
  readonly #times: StageTimes | undefined;
  /** By zxid. Disks and followers only report "everything up to this zxid", and this maps that to requests. */
  readonly #proposals = new BoundedMap<number, Proposal>(TRACED_REQUESTS_MAX);

  constructor(serverId: number, tracer: Tracer | undefined, times: StageTimes | undefined) {
    this.#serverId = serverId;
    this.#spans = tracer && new RequestSpans(tracer);
    this.#times = times;
  }

  reached(point: PipelinePoint, request: Request): void {
    this.#times?.reached(point, request);
    if (this.#hasListeners) this.#publishPoint(point, request);
  }

  proposed({ zxid, bytes }: LogEntry): void {
    if (!this.#hasListeners) return;
    const identity = identityOfTxn(TxnHeader.read(new JuteReader(bytes)));
    this.#proposals.set(zxid, { identity, durableOn: [] });
    this.#publish("propose", identity);
  }

  persisted(zxid: Zxid): void {
    if (!this.#hasListeners) return;
    for (const identity of this.#newlyDurable(this.#serverId, zxid)) this.#publish("disk", identity);
  }

  acknowledged(followerId: number, zxid: Zxid): void {
    if (!this.#hasListeners) return;
    for (const identity of this.#newlyDurable(followerId, zxid))
      this.#publish("acknowledge", identity, { followerId });
  }

  get #hasListeners(): boolean {
    return this.#spans !== undefined || requests.hasSubscribers;
  }

  #publishPoint(point: PipelinePoint, { txn, sessionId, xid, operation, connection }: Request): void {
    // Pings and the like all have the same negative xid, so they cannot be told apart.
    if (xid < 0) return;
    const identity = txn === null ? identityOf(sessionId, xid, operation.type) : identityOfTxn(txn.header);
    this.#publish(point, identity, { isLast: point === (connection === null ? "apply" : "reply") });
  }

  /** The proposals up to `zxid` that server `sid` had not reported yet, oldest first. */
  #newlyDurable(sid: number, zxid: Zxid): Identity[] {
    const found: Identity[] = [];
    for (let at: number = zxid; ; at--) {
      const proposal = this.#proposals.get(at);
      if (proposal === undefined || proposal.durableOn.includes(sid)) return found.reverse();
      proposal.durableOn.push(sid);
      found.push(proposal.identity);
    }
  }

  /** The wall clock, with the resolution of the monotonic one. */
  #nowMs(): number {
    const elapsedMs = performance.now();
    const originMs = wallMs() - elapsedMs;
    if (Math.abs(originMs - this.#originMs) > DRIFT_MS_MAX) this.#originMs = originMs;
    return this.#originMs + elapsedMs;
  }

  #publish(stage: RequestStage, identity: Identity, more?: Partial<RequestEvent>): void {
    const timeMs = this.#nowMs();
    const event: RequestEvent = {
      stage,
      timeMs,
      serverId: this.#serverId,
      ...identity,
      isLast: false,
      ...more,
    };
    // Listeners are external code. They run after the machine's step, so that they cannot interfere with it.
    queueMicrotask(() => {
      requests.publish(event);
      this.#spans?.add(event);
    });
  }
}

function identityOf(session: SessionId, xid: number, type: number): Identity {
  return { sessionId: session.toString(), xid, operation: opName(type) ?? String(type) };
}

function identityOfTxn({ clientId, cxid, type, zxid }: TxnHeader): Identity {
  return { ...identityOf(clientId, cxid, type), zxid: zxidText(zxid) };
}
