import { afterEach, describe, expect, it } from "vitest";
import { OVERSIZE_SERIES_MAX } from "../../../src/metrics/prometheus/oversize-metrics.ts";
import { ErrorCode } from "../../../src/protocol/error-code.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { CreateRequest, ExistsRequest } from "../../../src/protocol/records/proto.ts";
import { SKIPPED_EXCESS_BYTES_MAX } from "../../../src/transport/client-port/oversize-frame.ts";
import { EXPORTER, scrape } from "../../support/clients/scrape.ts";
import { frame, OPEN_ACL, requestBytes, WireClient } from "../../support/clients/wire-client.ts";
import { startInProcessServer, stopInProcessServers } from "../../support/servers/test-server.ts";

const LIMIT = 1000;
const CLOSING = { ...EXPORTER, "jute.maxbuffer": String(LIMIT) };
const ANSWERING = { ...CLOSING, answerOversizeRequests: "true" };

afterEach(stopInProcessServers);

function create(xid: number, path: string, dataBytes: number): Buffer {
  const request = { path, data: Buffer.alloc(dataBytes), acl: OPEN_ACL, flags: 0 };
  return frame(requestBytes(xid, OpCode.create, CreateRequest, request));
}

function announcing(length: number, bytes: Buffer): Buffer {
  bytes.writeInt32BE(length);
  return bytes;
}

describe("by default", () => {
  it("closes the connection, and names the client, the path and the size in the log and a metric", async () => {
    const { server, port, log } = await startInProcessServer(CLOSING);
    const client = await WireClient.connect(port);
    const request = create(1, "/large", 5000);
    const length = request.length - 4;
    client.send(request);
    await client.closed;
    expect(log.lines.filter(({ level }) => level === "warn")).toMatchObject([
      {
        fields: {
          peer: expect.stringMatching(/^127\.0\.0\.1:/),
          operation: "create",
          path: "/large",
          length,
        },
      },
    ]);
    const { values } = await scrape(server.metricsPort!);
    expect(values.get('menagerie_oversize_request_bytes{client="127.0.0.1",path="/large"}')).toBe(length);
  });

  it("closes the connection when only the length arrives", async () => {
    const { port, log } = await startInProcessServer(CLOSING);
    const client = await WireClient.connect(port);
    client.send(create(1, "/large", 5000).subarray(0, 4));
    await client.closed;
    expect(log.messages("warn")).toHaveLength(1);
  });
});

describe("with answerOversizeRequests", () => {
  it("replies with BADARGUMENTS in session order, and continues", async () => {
    const { port } = await startInProcessServer(ANSWERING);
    const client = await WireClient.connect(port);
    const order: [number, number][] = [];
    const replies = [1, 2, 3, 4].map((xid) =>
      client.awaitReply(xid).then(({ err }) => order.push([xid, err])),
    );
    const exists = frame(requestBytes(4, OpCode.exists, ExistsRequest, { path: "/b", watch: false }));
    client.send(
      Buffer.concat([create(1, "/a", 1), create(2, "/b", LIMIT), create(3, "/b", 3_000_000), exists]),
    );
    await Promise.all(replies);
    const { OK, BADARGUMENTS, NONODE } = ErrorCode;
    expect(order).toEqual([OK, BADARGUMENTS, BADARGUMENTS, NONODE].map((err, at) => [at + 1, err]));
  });

  it("keeps a bounded number of series", async () => {
    const { server, port } = await startInProcessServer(ANSWERING);
    const client = await WireClient.connect(port);
    for (let xid = 1; xid <= 50; xid++) {
      const reply = client.awaitReply(xid);
      client.send(create(xid, `/${xid}`.padEnd(2000, "x"), 0));
      await reply;
    }
    const { values } = await scrape(server.metricsPort!);
    const series = [...values.keys()].filter((name) => name.startsWith("menagerie_oversize_request_bytes"));
    expect(series).toHaveLength(OVERSIZE_SERIES_MAX);
    expect(series.at(-1)!.length).toBeLessThan(300);
    expect(values.get("menagerie_oversize_requests_total")).toBe(50);
  });

  it.each([
    ["before the handshake", false, create(1, "/a", 5000)],
    ["above the bound", true, announcing(LIMIT + SKIPPED_EXCESS_BYTES_MAX + 1, create(1, "/a", 500))],
    ["for setWatches", true, frame(Buffer.concat([requestBytes(-8, OpCode.setWatches), Buffer.alloc(5000)]))],
    ["for an unknown operation", true, frame(Buffer.concat([requestBytes(1, 9999), Buffer.alloc(5000)]))],
  ])("still closes the connection %s", async (_, hasSession, bytes) => {
    const { port, log } = await startInProcessServer(ANSWERING);
    const client = await (hasSession ? WireClient.connect(port) : WireClient.open(port));
    client.send(bytes);
    await client.closed;
    expect(log.messages("warn")).toEqual([
      expect.stringMatching(/^closing the connection: .*jute\.maxbuffer/),
    ]);
  });
});
