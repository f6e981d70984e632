import { describe, expect, it } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { ConnectionThrottle } from "../../../../src/core/pipeline/connections/connection-throttle.ts";
import { REQUEST_BYTES_MAX } from "../../../../src/core/pipeline/flow/back-pressure.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { buffer, int, ustring } from "../../../../src/protocol/record.ts";
import { bytes, zk } from "../../../support/core/core-client.ts";
import {
  CoreHarness,
  connectPayload,
  encode,
  type HarnessClient,
} from "../../../support/core/core-harness.ts";
import { serverOptions } from "../../../support/core/server-options.ts";

const get = (path: string) => encode(ustring, path, int, 0);
const set = (path: string, value: string) => encode(ustring, path, ustring, value, int, -1);
const errors = (client: HarnessClient) =>
  client.frames.splice(0).map((frame) => [frame.readInt32BE(0), frame.readInt32BE(12)]);

describe("globalOutstandingLimit", () => {
  it("delays a connection with outstanding requests above the limit, until the total is below it or the connection has none", () => {
    const harness = new CoreHarness({ server: { limits: { outstandingMax: 3 } } });
    const a = harness.connect();
    const b = harness.connect();
    harness.autoPersist = false;
    for (let i = 0; i < 3; i++) a.request(OpCode.setData, set("/", String(i)));
    expect([...harness.delayed]).toEqual([]);
    b.request(OpCode.setData, set("/", "b"));
    expect([...harness.delayed]).toEqual([a.id, b.id]);
    a.request(OpCode.setData, set("/", "4"));
    expect([harness.unpersisted, harness.paused.size]).toEqual([4, 0]);
    harness.persist(1);
    expect([harness.unpersisted, harness.delayed.size]).toEqual([4, 2]);
    harness.persist(1);
    expect([...harness.delayed]).toEqual([]);
    harness.persist();
    expect([a.frames.length, b.frames.length]).toEqual([4, 1]);
  });

  it.each([
    { processorShare: 1, limits: {}, limit: 1000 },
    { processorShare: 0.5, limits: {}, limit: 1000 },
    { processorShare: 0.25, limits: {}, limit: 500 },
    { processorShare: 0.05, limits: {}, limit: 100 },
    { processorShare: 0.01, limits: {}, limit: 64 },
    { processorShare: 0.05, limits: { outstandingMax: 10 }, limit: 10 },
    { processorShare: 0.05, limits: { sliceMicros: 0 }, limit: 1000 },
  ])("is $limit with $processorShare of a processor and $limits", ({ processorShare, limits, limit }) => {
    const harness = new CoreHarness({ server: { limits } });
    const clients = [harness.connect(), harness.connect(), harness.connect()];
    harness.machine.stats.processor.share = processorShare;
    expect(harness.machine.outstandingLimit.lowered).toBe(limit === 1000 || limit === 10 ? 0 : limit);
    harness.autoPersist = false;
    for (let i = 0; i < limit; i++) clients[i % 3]!.request(OpCode.setData, set("/", "x"));
    expect([...harness.delayed]).toEqual([]);
    clients[0]!.request(OpCode.setData, set("/", "x"));
    clients[0]!.request(OpCode.setData, set("/", "x"));
    expect(harness.unpersisted).toBe(limit + 1);
    harness.persist();
    expect([...harness.delayed]).toEqual([]);
  });

  it("delays no connection with a shallow pipeline while it is lowered", () => {
    const harness = new CoreHarness();
    const clients = Array.from({ length: 20 }, () => harness.connect());
    harness.machine.stats.processor.share = 0.01;
    harness.autoPersist = false;
    for (const client of clients) for (let i = 0; i < 8; i++) client.request(OpCode.setData, set("/", "x"));
    expect([...harness.delayed]).toEqual([]);
    clients[0]!.request(OpCode.setData, set("/", "x"));
    expect([...harness.delayed]).toEqual([clients[0]!.id]);
  });

  it("resumes a delayed connection once the share has risen", () => {
    const harness = new CoreHarness();
    const a = harness.connect();
    harness.machine.stats.processor.share = 0.01;
    harness.autoPersist = false;
    for (let i = 0; i < 70; i++) a.request(OpCode.setData, set("/", "x"));
    harness.persist(1);
    expect([...harness.delayed]).toEqual([a.id]);
    harness.machine.stats.processor.share = 1;
    harness.persist(1);
    expect([...harness.delayed]).toEqual([]);
  });

  it("is quartered by each report of a busy leader, and doubles in each second", () => {
    const harness = new CoreHarness();
    const { outstandingLimit } = harness.machine;
    const limit = (reports: number, ms: number) => {
      for (let i = 0; i < reports; i++) outstandingLimit.leaderIsBusy();
      harness.advance(ms);
      harness.machine.at(harness.now);
      return outstandingLimit.requests;
    };
    expect([limit(1, 0), limit(0, 1000), limit(1, 0), limit(0, 9000)]).toEqual([250, 500, 125, 1000]);
    expect([limit(100, 0), limit(0, 2000), limit(0, 3000)]).toEqual([64, 125, 1000]);
    harness.machine.stats.processor.share = 0.1;
    expect([limit(1, 0), limit(1, 1000)], "the lower of both limits").toEqual([200, 125]);
  });

  it("does not count special xids", () => {
    const harness = new CoreHarness({ server: { limits: { outstandingMax: 0 } } });
    const a = harness.connect();
    harness.autoPersist = false;
    a.request(OpCode.setData, set("/", "x"), -8);
    a.request(OpCode.ping, undefined, -2);
    expect([...harness.delayed]).toEqual([]);
    a.request(OpCode.setData, set("/", "x"), 1);
    expect([...harness.delayed]).toEqual([a.id]);
  });
});

describe("bytes of outstanding requests", () => {
  const large = encode(ustring, "/", buffer, new Uint8Array(1_000_000), int, -1);
  const count = Math.floor(REQUEST_BYTES_MAX / large.length) + 1;

  it.each([1, -8])("delay their connections (xid %j), and no others", (xid) => {
    const harness = new CoreHarness();
    const a = harness.connect();
    const b = harness.connect();
    harness.autoPersist = false;
    for (let i = 1; i < count; i++) a.request(OpCode.setData, large, xid);
    expect([...harness.delayed]).toEqual([]);
    a.request(OpCode.setData, large, xid);
    expect([...harness.delayed]).toEqual([a.id]);
    b.request(OpCode.getData, get("/"), 1);
    expect([...harness.paused]).toEqual([a.id]);
    harness.persist(2);
    expect([...harness.delayed]).toEqual([]);
    harness.persist();
    expect(a.frames).toHaveLength(count);
  });

  it("are released when their connection closes", () => {
    const harness = new CoreHarness();
    const a = harness.connect();
    const b = harness.connect();
    harness.autoPersist = false;
    for (let i = 0; i < count; i++) a.request(OpCode.setData, large, 1);
    b.request(OpCode.setData, set("/", "x"), 1);
    expect([...harness.delayed].sort()).toEqual([a.id, b.id].sort());
    harness.drop(a.id);
    harness.persist();
    expect(harness.delayed.has(b.id)).toBe(false);
    harness.autoPersist = true;
    b.request(OpCode.setData, large, 2);
    expect(harness.delayed.has(b.id)).toBe(false);
  });
});

describe("the request throttler", () => {
  const throttled = (limits: object) => {
    const harness = new CoreHarness({ server: { limits: { throttleMax: 2, ...limits } } });
    const clients = [harness.connect(), harness.connect(), harness.connect()] as const;
    harness.autoPersist = false;
    return { harness, clients };
  };

  it("admits at most the limit into the pipeline, and continues in order", () => {
    const { harness, clients } = throttled({});
    const [a, b, c] = clients;
    a.request(OpCode.setData, set("/", "1"), 1);
    b.request(OpCode.setData, set("/", "2"), 1);
    c.request(OpCode.getData, get("/"), 1);
    a.request(OpCode.setData, set("/", "3"), 2);
    expect(harness.unpersisted).toBe(2);
    expect(c.frames, "even a read waits").toEqual([]);
    expect(harness.machine.outstandingRequests).toBe(4);
    harness.persist(1);
    expect(c.reply().body.readString()).toBe("1");
    expect(harness.unpersisted).toBe(2);
    harness.persist();
    expect(errors(a)).toEqual([
      [1, 0],
      [2, 0],
    ]);
    expect(harness.machine.outstandingRequests).toBe(0);
    expect(harness.machine.stats.counters.request_throttle_wait_count).toBeGreaterThan(0);
  });

  it("drops the requests of a closed connection", () => {
    const { harness, clients } = throttled({});
    const [a, b, c] = clients;
    a.request(OpCode.setData, set("/", "1"));
    b.request(OpCode.setData, set("/", "2"));
    c.request(OpCode.setData, set("/", "3"));
    harness.drop(c.id);
    harness.persist();
    expect(harness.txns().filter((txn) => txn.header.clientId.equals(c.sessionId))).toHaveLength(1);
    expect(harness.machine.stats.counters.stale_requests_dropped).toBe(1);
    expect(harness.machine.outstandingRequests).toBe(0);
  });

  it("closes a connection whose request waited longer than its session timeout, if that check is enabled", () => {
    const { harness, clients } = throttled({ isStaleByLatency: true });
    const [a, b, c] = clients;
    a.request(OpCode.setData, set("/", "1"));
    b.request(OpCode.setData, set("/", "2"));
    c.request(OpCode.setData, set("/", "3"), 1);
    c.request(OpCode.setData, set("/", "4"), 2);
    harness.drift(30_001);
    harness.persist();
    expect(c.isClosed).toBe(true);
    expect(c.frames).toEqual([]);
    expect(harness.eventsOf("staleRequestDropped")).toHaveLength(1);
    expect(harness.machine.stats.counters.stale_requests_dropped).toBe(2);
  });

  it("70: replies THROTTLEDOP in order to requests that waited too long, except pings", () => {
    const { harness, clients } = throttled({ throttledOpWaitTimeMs: 1000 });
    const [a, b, c] = clients;
    a.request(OpCode.setData, set("/", "1"), 1);
    b.request(OpCode.setData, set("/", "2"), 1);
    c.request(OpCode.setData, set("/", "3"), 1);
    c.request(OpCode.getData, get("/"), 2);
    c.request(OpCode.ping, undefined, -2);
    c.request(OpCode.closeSession, undefined, 3);
    harness.drift(1001);
    const before = harness.lastZxid;
    harness.persist();
    harness.persist();
    expect(errors(c)).toEqual([
      [1, -127],
      [2, -127],
      [-2, 0],
      [3, 0],
    ]);
    expect(harness.lastZxid).toBe(before + 3);
    expect(harness.machine.stats.counters.throttled_ops).toBe(2);
    expect(zkData(harness, a)).toBe("2");
  });
});

function zkData(harness: CoreHarness, client: HarnessClient): string | null {
  harness.autoPersist = true;
  client.flush();
  return client.call(OpCode.getData, get("/")).body.readString();
}

describe("large requests", () => {
  const large = () =>
    new CoreHarness({ server: { limits: { largeRequestThresholdBytes: 100, largeRequestsMaxBytes: 500 } } });
  const payload = (size: number) => set("/", "x".repeat(size));

  it("are summed while outstanding, and the one that exceeds the limit closes its connection", () => {
    const harness = large();
    const a = harness.connect();
    const b = harness.connect();
    harness.autoPersist = false;
    a.request(OpCode.setData, payload(150));
    a.request(OpCode.setData, payload(150));
    b.request(OpCode.setData, payload(10));
    expect(b.isClosed).toBe(false);
    b.request(OpCode.setData, payload(150));
    expect(b.isClosed).toBe(true);
    expect(harness.eventsOf("largeRequestRejected")[0]!.reason).toMatch(/largeRequestMaxBytes = 500/);
    harness.persist();
    a.request(OpCode.setData, payload(400));
    expect(a.isClosed, "the others are done with").toBe(false);
    harness.persist();
    expect(harness.machine.stats.counters.large_requests_rejected).toBe(1);
  });
});

describe("jute.maxbuffer for fields", () => {
  it("a string above the limit returns -5", () => {
    const harness = new CoreHarness({ server: { fieldBytesMax: 50 } });
    const client = harness.connect();
    expect(zk.create(client, "/a", { data: bytes("x".repeat(50)) })).toBe(0);
    expect(zk.create(client, "/b", { data: bytes("x".repeat(51)) })).toBe(-5);
    expect(zk.exists(client, `/${"y".repeat(50)}`)).toBe(-5);
  });
});

describe("the connection throttle", () => {
  const options = { ...serverOptions().connectionThrottle, tokensMax: 3, fillTimeMs: 10 };

  it("is off without tokens", () => {
    const off = new ConnectionThrottle(serverOptions().connectionThrottle, createPrng(1), 0);
    for (let i = 0; i < 1000; i++) expect(off.allows("global", 0)).toBe(true);
  });

  it("uses one token per connect and refills over time", () => {
    const throttle = new ConnectionThrottle(options, createPrng(1), 0);
    expect([0, 0, 0, 0].map((now) => throttle.allows("global", now))).toEqual([true, true, true, false]);
    expect(throttle.deficit).toBe(3);
    expect(throttle.allows("renew", 10), "only after more than the fill time").toBe(false);
    expect(throttle.allows("renew", 11)).toBe(true);
    expect(throttle.allows("renew", 11)).toBe(false);
    expect([1000, 1000, 1000, 1000].map((now) => throttle.allows("local", now))).toEqual([
      true,
      true,
      true,
      false,
    ]);
  });

  it("weights the kinds of sessions, and scales the bucket by the highest weight", () => {
    const throttle = new ConnectionThrottle({ ...options, isWeighted: true }, createPrng(1), 0);
    expect(throttle.allows("global", 0)).toBe(true);
    expect(throttle.deficit).toBe(3);
    expect([throttle.allows("renew", 0), throttle.allows("renew", 0)]).toEqual([true, true]);
    expect([throttle.allows("renew", 0), throttle.allows("local", 0)]).toEqual([true, false]);
  });

  it("raises the drop chance while the bucket is empty, and lowers it when it is full", () => {
    const blue = {
      ...options,
      freezeTimeMs: 100,
      dropIncrease: 0.5,
      dropDecrease: 0.25,
      fillTimeMs: 1_000_000,
    };
    const throttle = new ConnectionThrottle(blue, createPrng(1), 0);
    for (let i = 0; i < 3; i++) expect(throttle.allows("global", 0)).toBe(true);
    expect(throttle.allows("global", 0)).toBe(false);
    expect(throttle.dropProbability).toBe(0);
    throttle.allows("global", 101);
    expect(throttle.dropProbability).toBe(0.5);
    expect(throttle.allows("global", 303)).toBe(false);
    expect(throttle.dropProbability).toBe(1);
    expect(throttle.allows("global", 304), "with probability 1 everything is dropped").toBe(false);
    throttle.allows("global", 3_000_000);
    expect(throttle.dropProbability).toBe(0.75);
  });

  it("raises the drop chance although connections keep arriving, and checks once per freeze time", () => {
    const blue = { ...options, freezeTimeMs: 100, dropIncrease: 0.25, dropDecrease: 0.125 };
    const throttle = new ConnectionThrottle({ ...blue, fillTimeMs: 1_000_000 }, createPrng(1), 0);
    const seen = [];
    for (let now = 0; now <= 500; now += 10) {
      throttle.allows("global", now);
      if (now % 100 === 0) seen.push(throttle.dropProbability);
    }
    // The checks are at 110, 220, 330 and 440 ms, and each starts the next freeze time.
    expect(seen).toEqual([0, 0, 0.25, 0.5, 0.75, 1]);
  });

  it("starts a freeze time with every check, even one that changes nothing", () => {
    const blue = { ...options, freezeTimeMs: 100, dropIncrease: 0.25, fillTimeMs: 1_000_000 };
    const throttle = new ConnectionThrottle(blue, createPrng(1), 0);
    throttle.allows("global", 150);
    for (let i = 0; i < 3; i++) throttle.allows("global", 200);
    expect(throttle.deficit).toBe(3);
    throttle.allows("global", 250);
    expect(throttle.dropProbability, "the last look was at 150").toBe(0);
    throttle.allows("global", 251);
    expect(throttle.dropProbability).toBe(0.25);
  });

  it("raises weights that are below the local session weight to that weight", () => {
    const weights = { globalSessionWeight: 1, renewSessionWeight: 1, localSessionWeight: 2 };
    const throttle = new ConnectionThrottle({ ...options, isWeighted: true, ...weights }, createPrng(1), 0);
    expect(throttle.allows("global", 0)).toBe(true);
    expect(throttle.deficit).toBe(2);
    expect([throttle.allows("renew", 0), throttle.allows("local", 0), throttle.allows("local", 0)]).toEqual([
      true,
      true,
      false,
    ]);
  });

  it("closes the connection without a response", () => {
    const harness = new CoreHarness({ server: { connectionThrottle: { tokensMax: 1, fillTimeMs: 1000 } } });
    harness.connect();
    const refused = harness.open();
    refused.send(connectPayload());
    expect([refused.frames.length, refused.isClosed]).toEqual([0, true]);
    expect(harness.machine.stats.counters.connection_rejected).toBe(1);
    expect(harness.eventsOf("connectionRejected")[0]!.reason).toMatch(/connection_throttle_tokens/);
  });
});
