import { channel } from "node:diagnostics_channel";
import { registeredTracer, requestTrace, type Span, SpanKind, STATUS_ERROR } from "../base/open-telemetry.ts";
import { opName } from "../protocol/opcode.ts";
import type { SessionId } from "../protocol/session-id.ts";
import { zxidText } from "../protocol/zxid.ts";
import { KeeperError } from "./errors.ts";
import type { Call } from "./machine/call.ts";

/** The message on the diagnostics channel `menagerie:client:call`. It never contains data or credentials. */
export interface CallEvent {
  /** `start` when the program makes the call, `end` when the call has its result or its error. */
  readonly stage: "start" | "end";
  /** The same number in both events of a call, and different for each call of the process. */
  readonly id: number;
  /** ZooKeeper's name of the operation, such as `setData`. */
  readonly operation: string;
  /** The path including the chroot, or null if the operation has none. */
  readonly path: string | null;
  /** At the end of a call that was sent: the session in hexadecimal. With `xid`, it finds the servers' events. */
  readonly sessionId?: string | undefined;
  /** At the end of a call that was sent: the number of the request in its session. */
  readonly xid?: number | undefined;
  /** At the end of a call that got a reply: the zxid of that reply, in hexadecimal. */
  readonly zxid?: string | undefined;
  /** At the end of a call that failed: the server's error code, such as `NONODE`, or else the error's name. */
  readonly error?: string | undefined;
}

const calls = channel("menagerie:client:call");
let lastId = 0;

/** Reports the calls of one client to the diagnostics channel and to OpenTelemetry (docs/reference/logs-and-traces.md). */
export class CallTracing {
  readonly #tracer = registeredTracer();
  readonly #session: () => SessionId | undefined;

  constructor(session: () => SessionId | undefined) {
    this.#session = session;
  }

  /** Reports the start of `call` now, and its end when it settles. Does nothing while nobody listens. */
  follow(call: Call): void {
    if (this.#tracer !== undefined || calls.hasSubscribers) this.#report(call);
  }

  #report(call: Call): void {
    const start: CallEvent = { stage: "start", id: ++lastId, operation: opName(call.op)!, path: call.path };
    const attributes = { "db.system.name": "zookeeper", "zookeeper.path": call.path ?? undefined };
    const span = this.#tracer?.startSpan(start.operation, { kind: SpanKind.client, attributes });
    calls.publish(start);
    const { release } = call;
    call.release = () => {
      release?.();
      const end = { ...start, ...this.#outcome(call), stage: "end" } as const;
      calls.publish(end);
      if (span !== undefined) endSpan(span, end);
    };
  }

  #outcome({ xid, zxid, error }: Call): Partial<CallEvent> {
    const session = xid > 0 ? this.#session() : undefined;
    return {
      ...(session === undefined ? {} : { sessionId: session.toString(), xid }),
      zxid: zxid > 0 ? zxidText(zxid) : undefined,
      error: error instanceof KeeperError ? error.code : error?.name,
    };
  }
}

function endSpan(span: Span, { sessionId, xid, zxid, error }: CallEvent): void {
  span.setAttributes({ "zookeeper.session": sessionId, "zookeeper.xid": xid, "zookeeper.zxid": zxid });
  if (sessionId !== undefined && xid !== undefined) span.addLink?.({ context: requestTrace(sessionId, xid) });
  if (error !== undefined) span.setStatus({ code: STATUS_ERROR, message: error });
  span.end();
}
