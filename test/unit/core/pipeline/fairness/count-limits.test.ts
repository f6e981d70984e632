// Limits on the number of watches and ephemerals.
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { parseLimitRules } from "../../../../../src/core/pipeline/fairness/limit-rules.ts";
import { ErrorCode } from "../../../../../src/protocol/error-code.ts";
import { JuteReader } from "../../../../../src/protocol/jute-reader.ts";
import { OpCode, Xid } from "../../../../../src/protocol/opcode.ts";
import { SetWatches } from "../../../../../src/protocol/records/proto.ts";
import { bulkMulti, createOp } from "../../../../support/core/bulk-requests.ts";
import { zk } from "../../../../support/core/core-client.ts";
import { CoreHarness, OPEN_ACL } from "../../../../support/core/core-harness.ts";
import {
  about,
  answered,
  createEphemeral,
  EPHEMERAL,
  errors,
  limitedServer,
  reads,
  setData,
  TIMEOUT_MS,
  WAIT_MAX_MS,
  watch,
  watches,
} from "../../../../support/core/limited-server.ts";
import { becomeAdministrator, logIn, storeRule } from "../../../../support/core/rule-fixture.ts";

const { OK, NONODE, APIERROR } = ErrorCode;

describe.each(["address 192.0.2.1", "subtree /app"])("a count limit of %s", (scope) => {
  it("counts existing and pipelined ephemerals, and admits a waiting create when one is deleted", () => {
    const { harness, from, limit } = limitedServer("");
    const client = from();
    const other = from();
    zk.create(other, "/app/old", EPHEMERAL);
    limit(`${scope} ephemerals=3`);
    harness.autoPersist = false;
    for (const name of "abcd") createEphemeral(client, `/app/${name}`);
    harness.autoPersist = true;
    harness.advance(100);
    expect(errors(client)).toEqual([OK, OK]);
    expect(zk.delete(other, "/app/old")).toBe(OK);
    harness.advance(WAIT_MAX_MS);
    const admitted = client.reply();
    const rejected = client.reply();
    expect(admitted.err).toEqual(OK);
    expect(rejected.err).toEqual(APIERROR);
    expect(harness.machine.database.tree.lookup("/app/d")).toBe(-1);
    expect(harness.eventsOf("limitExceeded")).toMatchObject([{ resource: "ephemerals" }]);
    expect(zk.create(client, "/app/persistent")).toBe(OK);
  });

  it("counts the ephemerals of a multi, and those of a session that has lost its connection", () => {
    const { harness, from } = limitedServer(`${scope} ephemerals=2`);
    const crashed = from();
    const create = (path: string) => ({ type: OpCode.create, path, data: null, acl: OPEN_ACL, flags: 1 });
    zk.multi(crashed, [create("/app/a"), create("/app/b")]);
    harness.drop(crashed.id);
    harness.advance(2000);
    const client = from();
    createEphemeral(client, "/app/c");
    harness.advance(WAIT_MAX_MS + 10);
    expect(errors(client)).toEqual([APIERROR]);
    harness.advance(TIMEOUT_MS - WAIT_MAX_MS);
    expect(zk.create(from(), "/app/c", EPHEMERAL)).toBe(OK);
  });

  it("counts a watched path once, and frees it when the watch fires or its connection closes", () => {
    const { harness, from } = limitedServer(`${scope} watches=2`);
    const client = from();
    const other = from();
    for (const path of ["/app/a", "/app/b", "/app/a"]) watch(client, path);
    expect(errors(client)).toEqual([NONODE, NONODE, NONODE]);
    for (const path of ["/app/c", "/app/d"]) watch(other, path);
    harness.advance(100);
    expect(errors(other)).toEqual([]);
    zk.create(from("192.0.2.9"), "/app/a");
    harness.advance(100);
    expect(errors(other)).toEqual([NONODE]);
    harness.drop(client.id);
    harness.advance(100);
    expect(errors(other)).toEqual([NONODE]);
  });

  it("restores all watches after a reconnect", () => {
    const { harness, from } = limitedServer(`${scope} watches=1`);
    const lists = { relativeZxid: 0, dataWatches: [], existWatches: ["/app/a", "/app/b"], childWatches: [] };
    expect(from().callRecord(OpCode.setWatches, SetWatches, lists, Xid.setWatches).err).toBe(OK);
    expect(harness.machine.watches.watchCount).toBe(2);
  });
});

it("a large multi is not decoded again while it waits", () => {
  const { harness } = limitedServer("address * ephemerals=0");
  const client = harness.connect();
  client.request(OpCode.multi, bulkMulti([{ ...createOp("/lock"), ...EPHEMERAL }]));
  const readString = vi.spyOn(JuteReader.prototype, "readString");
  onTestFinished(() => readString.mockRestore());
  harness.advance(500);
  expect(client.frames.length).toBe(0);
  expect(readString.mock.calls.length).toBe(0);
});

describe("a count limit", () => {
  it("counts watches that wait behind a write", () => {
    const { harness } = limitedServer("address * watches=2");
    const client = harness.connect();
    harness.autoPersist = false;
    client.request(OpCode.setData, setData);
    for (const path of ["/a", "/b", "/c"]) client.request(OpCode.exists, about(path, true));
    harness.persist();
    expect(client.frames.length).toBe(3);
    expect(harness.machine.watches.watchCount).toBe(2);
  });

  it("that is set below the present use holds up only the requests that add to it", () => {
    const { harness, limit } = limitedServer("");
    const client = harness.connect();
    for (const path of ["/a", "/b"]) watches(client, path);
    limit("address * watches=1 ephemerals=5");
    expect(zk.create(client, "/lock", EPHEMERAL)).toBe(0);
    expect(watches(client, "/a")).toBe(true);
    expect(watches(client, "/c")).toBe(false);
  });

  it("that is removed no longer costs a count for its subtree", () => {
    const { harness, limit } = limitedServer("subtree /app watches=5 ephemerals=5");
    const client = harness.connect();
    const { database, watches: all } = harness.machine;
    const counted = () => [...all.bySubtree.tops, ...database.tree.ephemeralsBySubtree.tops];
    watches(client, "/app/a");
    zk.create(client, "/app/lock", EPHEMERAL);
    expect(counted()).toEqual(["/app", "/app"]);
    limit("");
    reads(client, 1);
    expect(counted()).toEqual([]);
  });

  it("gets back the watch that a broken connection was waiting to set, and its rate keeps working", () => {
    const { harness } = limitedServer("subtree /app watches=1 bytes=25000");
    const broken = harness.connect();
    const client = harness.connect();
    reads(client, 1, "/");
    harness.autoPersist = false;
    broken.request(OpCode.setData, setData);
    expect(watches(broken, "/app/a")).toBe(false);
    expect(watches(client, "/app/b")).toBe(false);
    harness.drop(broken.id);
    harness.advance(1100);
    expect(client.frames.length).toBe(1);
    expect(reads(client, 9)).toBe(3);
  });

  it("counts an ephemeral whose data exceeds the default jute.maxbuffer", () => {
    const harness = new CoreHarness({ server: { fieldBytesMax: 4_000_000 } });
    harness.machine.stats.limitRules = parseLimitRules("address * ephemerals=0");
    const body = zk.createBody("/large", { ...EPHEMERAL, data: new Uint8Array(3_000_000) });
    expect(answered(harness.connect(), 1, OpCode.create, body)).toBe(0);
  });

  it("is not raised by a connection that has closed after its reply", () => {
    const { harness } = limitedServer("subtree /app ephemerals=1");
    const gone = harness.connect();
    zk.create(gone, "/app/first", EPHEMERAL);
    harness.drop(gone.id);
    harness.advance(2000);
    expect(answered(harness.connect(), 1, OpCode.create, zk.createBody("/app/second", EPHEMERAL))).toBe(0);
  });

  it("stops counting the watches of a client that logs in as an administrator", () => {
    const { harness, setup } = limitedServer("");
    storeRule(becomeAdministrator(setup), "address * watches=1");
    const root = harness.connect();
    const client = harness.connect();
    watches(root, "/a");
    expect(watches(logIn(root, "root"), "/b")).toBe(true);
    expect(watches(client, "/c")).toBe(true);
  });
});

it("the create of a connection that has broken does not keep its reservation", () => {
  const { harness } = limitedServer("address * ephemerals=1");
  const broken = harness.connect();
  const client = harness.connect();
  harness.autoPersist = false;
  broken.request(OpCode.create, zk.createBody("/missing/lock", EPHEMERAL));
  harness.drop(broken.id);
  harness.autoPersist = true;
  harness.advance(1000);
  expect(zk.create(client, "/lock", EPHEMERAL)).toBe(0);
});
