// What a client can still do while a limit delays its requests.
import { describe, expect, it } from "vitest";
import { ErrorCode } from "../../../../../src/protocol/error-code.ts";
import { JuteWriter } from "../../../../../src/protocol/jute-writer.ts";
import { writeMultiRequest } from "../../../../../src/protocol/multi.ts";
import { OpCode, Xid } from "../../../../../src/protocol/opcode.ts";
import { SetDataRequest } from "../../../../../src/protocol/records/proto.ts";
import { bulkMulti } from "../../../../support/core/bulk-requests.ts";
import { zk } from "../../../../support/core/core-client.ts";
import { type CoreHarness, type HarnessClient, OPEN_ACL } from "../../../../support/core/core-harness.ts";
import {
  EPHEMERAL,
  errors,
  limitedServer,
  lookups,
  ping,
  read,
  remove,
  TIMEOUT_MS,
  WAIT_MAX_MS,
  watch,
} from "../../../../support/core/limited-server.ts";

const { OK, APIERROR } = ErrorCode;

describe("a limited client", () => {
  function holder(rules: string) {
    const world = limitedServer("");
    const client = world.from();
    for (const path of ["/app/lock", "/app/second"]) zk.create(client, path, EPHEMERAL);
    world.limit(rules);
    const isHeld = () => world.harness.machine.database.tree.lookup("/app/lock") >= 0;
    return { ...world, client, isHeld };
  }

  it("has its pings answered ahead of its inbox", () => {
    const { harness, client } = holder("address * requests=1");
    read(client, "/", 1000);
    ping(client);
    expect(client.reply().xid).toBe(3);
    expect(client.reply().xid).toEqual(Xid.ping);
    expect([...harness.paused]).toEqual([]);
  });

  it("keeps its session if it sends no pings while it waits for replies", () => {
    const { harness, from } = limitedServer("address * requests=1");
    const client = from();
    read(client, "/", 100);
    for (let second = 0; second < 100; second++) harness.advance(1000);
    expect(errors(client)).toEqual(Array(100).fill(OK));
    expect(client.isClosed).toBe(false);
  });

  it("stays limited for a timeout if it is silent and holds a lock, and then gets all replies", () => {
    const { harness, client, isHeld } = holder("address * requests=1");
    const wait = (tenths: number) => {
      while (tenths-- > 0) harness.advance(TIMEOUT_MS / 10);
    };
    read(client, "/", 100);
    wait(9);
    expect(client.frames.length).toBeLessThan(TIMEOUT_MS / 1000);
    wait(2);
    expect(errors(client)).toEqual(Array(100).fill(OK));
    expect(client.isClosed).toBe(false);
    expect(isHeld()).toBe(true);
  });

  const both = new JuteWriter();
  writeMultiRequest(
    both,
    ["/app/lock", "/app/second"].map((path) => ({ type: OpCode.delete, path, version: -1 })),
  );
  it.each<[string, (client: HarnessClient) => unknown]>([
    ["deletes its ephemeral", (client) => remove(client, "/app/lock", 0)],
    ["closes its session", (client) => client.request(OpCode.closeSession)],
    ["deletes its ephemerals in a multi", (client) => client.request(OpCode.multi, both.bytes())],
  ])("%s without delay, after its earlier requests", (_, release) => {
    const { client, isHeld } = holder("subtree /app requests=1 watches=0");
    read(client, "/app/lock", 50);
    watch(client, "/app");
    release(client);
    expect(isHeld()).toBe(false);
    expect(errors(client)).toEqual([...Array(50).fill(OK), APIERROR, OK]);
  });

  it("cannot evade a limit with deletes that fail or that concern other znodes", () => {
    const { harness, from, limit, client } = holder("");
    zk.create(from(), "/app/foreign", EPHEMERAL);
    zk.create(client, "/locked", { acl: [{ ...OPEN_ACL[0]!, perms: 5 }] });
    zk.create(client, "/locked/own", EPHEMERAL);
    limit("address * requests=1");
    read(client, "/", 5);
    for (const path of ["/app/foreign", "/apple", "/missing", "/locked/own"]) remove(client, path);
    remove(client, "/app/lock", 7);
    harness.advance(100);
    expect(errors(client)).toEqual([OK]);
  });

  it("is sent a release's large inbox only as fast as it reads it", () => {
    const { harness, client, isHeld } = holder("address * requests=1");
    harness.autoTake = false;
    read(client, "/app", 1000);
    remove(client, "/app/lock");
    expect(client.frames.length).toBeLessThan(200);
    harness.autoTake = true;
    harness.machine.step({ kind: "outputTaken", connection: client.id }, harness.now);
    for (let ms = 0; ms < 50; ms++) harness.advance(1);
    expect(client.frames.length).toBe(1001);
    expect(isHeld()).toBe(false);
  });

  const large = SetDataRequest.encode({ path: "/app", data: new Uint8Array(500_000), version: -1 });
  /** Sends large writes whenever the server reads, for half the session timeout. Returns how many it has sent. */
  function flood(harness: CoreHarness, client: HarnessClient): number {
    let sent = 0;
    for (let ms = 0; ms < TIMEOUT_MS / 2 && sent < 40; ms += 100) {
      for (; sent < 40 && !harness.paused.has(client.id); sent++) client.request(OpCode.setData, large);
      harness.advance(100);
    }
    return sent;
  }

  it("is paused without an error when its inbox is full", () => {
    const { harness, from } = limitedServer("address * bytes=500000");
    const client = from();
    expect(flood(harness, client)).toBeLessThan(40);
    expect([...harness.paused]).toEqual([client.id]);
    expect(new Set(errors(client))).toEqual(new Set([OK]));
  });

  it("has the overflow of its inbox rejected if it owns ephemerals, so that its release gets through", () => {
    const { harness, client, isHeld } = holder("address * bytes=500000");
    expect(flood(harness, client)).toBe(40);
    expect([...harness.paused]).toEqual([]);
    expect(new Set(errors(client))).toEqual(new Set([OK, APIERROR]));
    remove(client, "/app/lock");
    harness.advance(20);
    expect(isHeld()).toBe(false);
  });

  it("is told no new zxid by a rejection, which distinguishes it from a full tree", () => {
    const { harness, from, client } = holder("address * watches=0");
    read(client, "/");
    const { zxid } = client.reply();
    watch(client, "/app");
    zk.create(from(), "/later");
    harness.advance(WAIT_MAX_MS + 10);
    expect(client.reply()).toMatchObject({ err: APIERROR, zxid });
  });
});

it.each<[string, string[]]>([
  ["deletes nothing", []],
  ["deletes one ephemeral twice", ["/lock", "/lock"]],
])("a multi that %s is no release, and does not hurry the inbox", (_, paths) => {
  const { harness } = limitedServer("address * requests=1");
  const client = harness.connect();
  zk.create(client, "/lock", EPHEMERAL);
  lookups(client, 1);
  client.request(OpCode.multi, bulkMulti(paths.map((path) => ({ type: OpCode.delete, path, version: -1 }))));
  expect(client.frames).toEqual([]);
});

it("a rate limit answers each of many clients within a sixth of its timeout, however low the rate is", () => {
  const { harness, from } = limitedServer("subtree / requests=1");
  const clients = Array.from({ length: 30 }, () => from());
  for (const client of clients) read(client, "/");
  harness.advance(WAIT_MAX_MS + 10);
  expect(clients.map(errors)).toEqual(clients.map(() => [OK]));
});
