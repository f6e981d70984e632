import {
  childOf,
  requestTrace,
  type Span,
  SpanKind,
  STATUS_ERROR,
  type Tracer,
} from "../../base/open-telemetry.ts";
import { BoundedMap } from "./bounded-map.ts";
import type { RequestEvent } from "./request-event.ts";

/** A request is forgotten after this many later ones. It is ten times the default of `globalOutstandingLimit`. */
export const TRACED_REQUESTS_MAX = 10_000;

interface TracedRequest {
  readonly span: Span;
  previousStageAtMs: number;
  proposedAtMs: number;
  isEnded: boolean;
}

/** Creates one OpenTelemetry span for each request on this server, with one child span for each stage. */
export class RequestSpans {
  readonly #tracer: Tracer;
  readonly #requests = new BoundedMap<string, TracedRequest>(TRACED_REQUESTS_MAX);

  constructor(tracer: Tracer) {
    this.#tracer = tracer;
  }

  add(event: RequestEvent): void {
    const { stage, timeMs } = event;
    const key = `${event.sessionId}:${event.xid}`;
    const known = this.#requests.get(key);
    if (stage === "disk" || stage === "acknowledge") {
      // The disks of all servers work in parallel, from the proposal on. The slowest finishes after the reply.
      if (known !== undefined) this.#addStage(known, event, known.proposedAtMs);
      return;
    }
    const request = known === undefined || known.isEnded ? this.#begin(key, event) : known;
    this.#addStage(request, event, request.previousStageAtMs);
    request.previousStageAtMs = timeMs;
    if (stage === "propose") request.proposedAtMs = timeMs;
    if (!event.isLast) return;
    request.span.setAttributes({ "zookeeper.zxid": event.zxid });
    end(request, event.operation === "error" ? "the write was refused" : undefined);
  }

  #begin(key: string, { operation, timeMs, serverId, sessionId, xid }: RequestEvent): TracedRequest {
    const attributes = { "zookeeper.server": serverId, "zookeeper.session": sessionId, "zookeeper.xid": xid };
    const options = { kind: SpanKind.server, startTime: timeMs, attributes };
    const span = this.#tracer.startSpan(operation, options, childOf(requestTrace(sessionId, xid)));
    const request = { span, previousStageAtMs: timeMs, proposedAtMs: timeMs, isEnded: false };
    const dropped = this.#requests.set(key, request);
    if (dropped?.isEnded === false) end(dropped, "the request did not finish on this server");
    return request;
  }

  #addStage(
    { span }: TracedRequest,
    { stage, timeMs, serverId, followerId }: RequestEvent,
    startTime: number,
  ): void {
    const attributes = { "zookeeper.server": serverId, "zookeeper.follower": followerId };
    const options = { kind: SpanKind.internal, startTime, attributes };
    this.#tracer.startSpan(stage, options, childOf(span.spanContext())).end(timeMs);
  }
}

function end(request: TracedRequest, failure: string | undefined): void {
  if (failure !== undefined) request.span.setStatus({ code: STATUS_ERROR, message: failure });
  request.span.end(request.previousStageAtMs);
  request.isEnded = true;
}
