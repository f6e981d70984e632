import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { expect, onTestFinished, test } from "vitest";
import type { Tracer } from "../../../../src/base/open-telemetry.ts";
import type { Connection } from "../../../../src/core/pipeline/connections/connection.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { BoundedMap } from "../../../../src/server/observability/bounded-map.ts";
import type { RequestEvent } from "../../../../src/server/observability/request-event.ts";
import { RequestSpans } from "../../../../src/server/observability/request-spans.ts";
import { RequestTracing } from "../../../../src/server/observability/request-tracing.ts";
import { StageTimes } from "../../../../src/server/observability/stage-times.ts";
import { requestOf } from "../../../support/core/pipeline-parts.ts";
import { payloadOf, zx } from "../../../support/data/storage.ts";
import { nextTurn } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";
import { coreConnection } from "../../../support/servers/server-parts.ts";

test("a cumulative acknowledgement reports each new proposal once per server, oldest first", async () => {
  const seen: string[] = [];
  const listener = (event: unknown) => {
    const { stage, followerId, zxid, serverId } = event as RequestEvent;
    if (serverId === 99 && stage !== "propose") seen.push(`${followerId ?? stage} ${zxid}`);
  };
  subscribe("menagerie:server:request", listener);
  onTestFinished(() => void unsubscribe("menagerie:server:request", listener));
  const tracing = new RequestTracing(99, undefined, undefined);
  for (const zxid of [1, 2, 3]) tracing.proposed({ zxid: zx(zxid), bytes: payloadOf(zxid) });
  tracing.acknowledged(2, zx(2));
  tracing.persisted(zx(2));
  tracing.acknowledged(3, zx(1));
  tracing.acknowledged(2, zx(3));
  await nextTurn();
  expect(seen).toEqual(["2 0x1", "2 0x2", "disk 0x1", "disk 0x2", "3 0x1", "2 0x3"]);
});

test("requests with one xid have their own spans, and a late disk is timed from the proposal", () => {
  const ended: string[] = [];
  const startSpan: Tracer["startSpan"] = (name, { startTime }) => ({
    spanContext: () => ({ traceId: "1", spanId: "1", traceFlags: 1 }),
    setStatus() {},
    setAttributes() {},
    end: (time: number) => ended.push(`${name} ${startTime}-${time}`),
  });
  const spans = new RequestSpans({ startSpan });
  const events = [
    ["0x1", "receive"],
    ["0x2", "receive"],
    ["0x1", "propose"],
    ["0x1", "reply"],
    ["0x1", "disk"],
    ["0x2", "reply"],
    ["0x1", "receive"],
    ["0x1", "reply"],
  ] as const;
  for (const [timeMs, [sessionId, stage]] of events.entries()) {
    spans.add({
      sessionId,
      stage,
      timeMs,
      xid: 1,
      operation: "create",
      isLast: stage === "reply",
      serverId: 1,
    });
  }
  expect(ended.filter((span) => /create|disk/.test(span))).toEqual([
    "create 0-3",
    "disk 2-4",
    "create 1-5",
    "create 6-7",
  ]);
});

test("the times by stage follow one request to its reply or to the end of its connection", () => {
  let nowMs = 0;
  const times = new StageTimes(() => nowMs);
  const [closing, first, second] = [coreConnection(), coreConnection(), coreConnection()];
  const reach = (point: "receive" | "apply" | "reply", connection: Connection, xid: number) => {
    nowMs++;
    times.sampleNext();
    times.reached(
      point,
      override(requestOf({ op: OpCode.setData, body: Buffer.alloc(0) }, connection), { xid }),
    );
  };
  reach("receive", closing, 1);
  closing.phase = "closed";
  for (const xid of [1, 3]) {
    for (const point of ["receive", "apply", "reply"] as const) {
      reach(point, first, xid);
      reach(point, second, xid);
      reach(point, first, xid + 1);
    }
  }
  expect([...times.series()].map(([{ stage }, { count, mean }]) => [stage, count, mean])).toEqual([
    ["apply", 2, 3000],
    ["reply", 2, 3000],
  ]);
});

test("a replaced entry of a bounded map takes no further place", () => {
  const map = new BoundedMap<string, number>(2);
  expect([..."aabcd"].map((key, at) => map.set(key, at))).toEqual([undefined, 0, undefined, 1, 2]);
});

test("later requests do not displace a slow one from the times by stage", () => {
  let nowMs = 0;
  const [times, connection] = [new StageTimes(() => nowMs), coreConnection()];
  for (const [point, xid] of [
    ["receive", 1],
    ["receive", 2],
    ["reply", 1],
  ] as const) {
    times.sampleNext();
    times.reached(
      point,
      override(requestOf({ op: OpCode.getData, body: Buffer.alloc(0) }, connection), { xid }),
    );
    nowMs++;
  }
  expect([...times.series()].map(([, { mean }]) => mean)).toEqual([2000]);
});
