import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import {
  BasicTracerProvider,
  InMemorySpanExporter,
  SimpleSpanProcessor,
} from "@opentelemetry/sdk-trace-base";
import { expect, it, onTestFinished } from "vitest";
import type { CallEvent } from "../../../src/client/index.ts";
import type { RequestEvent } from "../../../src/server/index.ts";
import { startTestEnsemble, startTestServer } from "../../../src/testing/index.ts";
import { until } from "../../support/until.ts";

function listen<Event>(name: string): Event[] {
  const events: Event[] = [];
  const keep = (event: unknown) => void events.push(event as Event);
  subscribe(name, keep);
  onTestFinished(() => void unsubscribe(name, keep));
  return events;
}

it("the diagnostics channels report each stage of a write and of a read", async () => {
  const server = await startTestServer();
  onTestFinished(() => server.close());
  const zk = await server.connect();
  const calls = listen<CallEvent>("menagerie:client:call");
  const requests = listen<RequestEvent>("menagerie:server:request");
  await zk.create("/a", { data: "private" });
  await expect(zk.get("/missing")).rejects.toThrow();

  expect(calls).toMatchObject([
    { stage: "start", path: "/a" },
    { stage: "end", id: calls[0]!.id, zxid: "0x2", error: undefined },
    { stage: "start", operation: "getData" },
    { stage: "end", error: "NONODE" },
  ]);
  const stagesOf = ({ sessionId, xid }: CallEvent) =>
    requests.filter((event) => event.sessionId === sessionId && event.xid === xid).map(({ stage }) => stage);
  expect(stagesOf(calls[1]!)).toEqual(["receive", "order", "propose", "disk", "commit", "apply", "reply"]);
  expect(stagesOf(calls[3]!)).toEqual(["receive", "reply"]);
  expect(JSON.stringify([calls, requests])).not.toContain("private");
});

it("OpenTelemetry follows one write from the client through all three servers", async () => {
  const exporter = new InMemorySpanExporter();
  trace.setGlobalTracerProvider(
    new BasicTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }),
  );
  onTestFinished(() => trace.disable());
  const ensemble = await startTestEnsemble();
  onTestFinished(() => ensemble.close());
  const leader = await ensemble.leader();
  const [near, far] = ensemble.sids.filter((sid) => sid !== leader) as [number, number];
  const zk = await ensemble.server(near).connect();
  await zk.set("/", "x");

  const call = exporter.getFinishedSpans().find(({ kind }) => kind === SpanKind.CLIENT)!;
  expect(call).toMatchObject({ name: "setData", attributes: { "zookeeper.path": "/" } });
  const spans = () =>
    exporter
      .getFinishedSpans()
      .filter((span) => span.spanContext().traceId === call.links[0]!.context.traceId);
  await until("all spans", () => spans().length === 22, 20_000);
  const stagesOn = (sid: number) => {
    const own = spans().find(
      (span) => span.kind === SpanKind.SERVER && span.attributes["zookeeper.server"] === sid,
    )!;
    expect(own.attributes["zookeeper.zxid"]).toBe(call.attributes["zookeeper.zxid"]);
    const children = spans().filter((span) => span.parentSpanContext?.spanId === own.spanContext().spanId);
    return new Set(children.map(({ name, attributes }) => name + (attributes["zookeeper.follower"] ?? "")));
  };
  const everywhere = ["propose", "disk", "commit", "apply"];
  expect(stagesOn(near)).toEqual(new Set(["receive", "forward", ...everywhere, "reply"]));
  expect(stagesOn(leader)).toEqual(
    new Set(["receive", "order", ...everywhere, `acknowledge${near}`, `acknowledge${far}`]),
  );
  expect(stagesOn(far)).toEqual(new Set(everywhere));

  exporter.reset();
  await expect(zk.delete("/missing")).rejects.toThrow();
  const failed = exporter.getFinishedSpans().filter(({ name }) => name === "delete");
  expect(failed.map(({ status }) => status.code)).toEqual(Array(3).fill(SpanStatusCode.ERROR));
});
