import { expect, test } from "vitest";
import { oversize } from "../../../../src/core/operations/oversize.ts";
import { saslOutcome } from "../../../../src/core/operations/sasl.ts";
import { writeStat } from "../../../../src/core/operations/stat-writer.ts";
import { isTrial } from "../../../../src/core/operations/trial.ts";
import { Reads } from "../../../../src/core/pipeline/replies/reads.ts";
import { OFFER_PATH_PREFIX } from "../../../../src/protocol/bulk-discovery.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { JuteReader } from "../../../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { readMultiResponse } from "../../../../src/protocol/multi.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { Stat } from "../../../../src/protocol/records/data.ts";
import { TRIAL_VERSIONS } from "../../../../src/protocol/trial.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { text, zk } from "../../../support/core/core-client.ts";
import { CoreHarness, type HarnessClient } from "../../../support/core/core-harness.ts";
import { newContext } from "../../../support/core/pipeline-parts.ts";
import { ADMIN_ACL } from "../../../support/core/rule-fixture.ts";
import { override } from "../../../support/override.ts";
import * as wire from "../../../support/wire/requests.ts";

const call = (client: HarnessClient, { op, body }: wire.WireRequest) => client.call(op, body);

test("a Stat keeps every field, with all of its bits", () => {
  const large = (low: number) => (low * 2 ** 32 + low) as Zxid;
  const stat = {
    czxid: large(1),
    mzxid: large(2),
    ctime: large(3),
    mtime: large(4),
    pzxid: large(5),
    version: -6,
    cversion: 7,
    aversion: 8,
    ephemeralOwner: new Int64(-9, 10),
    dataLength: 11,
    numChildren: 12,
  };
  const writer = new JuteWriter();
  writeStat(writer, stat);
  expect(Stat.decode(writer.bytes())).toEqual(stat);
});

test("a create2 beside a setData replies with its Stat", () => {
  const { body } = call(
    new CoreHarness().connect(),
    wire.multi(wire.setData("/"), wire.create("/a", { op: 15 })),
  );
  expect(readMultiResponse(body).map(({ type }) => type)).toEqual([OpCode.setData, OpCode.create2]);
});

test.each([
  [wire.addWatch("", 0), 0],
  [wire.setWatches(0n, { persistent: [""] }), 0],
  [wire.addWatch(null, 0), -5],
  [wire.checkWatches("/", 9), -5],
  [wire.removeWatches("/", 9), -5],
])("the arguments of $label are checked", (request, err) => {
  expect(call(new CoreHarness().connect(), request).err).toBe(err);
});

test.each([wire.exists, wire.getData, wire.getChildren, wire.getAcl, wire.getAllChildrenNumber])(
  "the ACL of the root applies to $name",
  (read) => {
    const client = new CoreHarness().connect();
    zk.setAcl(client, "/", ADMIN_ACL);
    expect(call(client, read("/")).err).toBe(ErrorCode.NOAUTH);
  },
);

test.each([{ multiReadOpsMax: 2 }, { multiReadBytesMax: 2 }])(
  "a multiRead beyond %j fails without results",
  (limits) => {
    const client = new CoreHarness({ server: { limits } }).connect();
    call(client, wire.setData("/"));
    const replies = [2, 3].map((count) =>
      call(client, wire.multiRead(...Array(count).fill(wire.getData("/")))),
    );
    expect(replies.map(({ err, body }) => [err, body.remaining > 0])).toEqual([
      [0, true],
      [ErrorCode.BADARGUMENTS, false],
    ]);
  },
);

test("an oversize multi gets a complete list of results", () => {
  const body = new JuteWriter();
  oversize.read(
    override(new Reads(newContext()), { body }),
    new JuteReader(Uint8Array.of(0, 0, 0, OpCode.multi)),
  );
  expect(readMultiResponse(new JuteReader(body.bytes()))).toMatchObject([{ err: ErrorCode.BADARGUMENTS }]);
});

test("only two contradicting checks of one path make a multi a trial", () => {
  const [first, second] = TRIAL_VERSIONS;
  const others = [
    wire.check("/", first),
    wire.check("/a", first),
    wire.remove("/", first),
    wire.check("/"),
    wire.request(999, "unknown"),
  ];
  expect(
    others
      .map((other) => wire.multi(other, wire.check("/", second)).body)
      .map((body) => isTrial(new JuteReader(body), body.length)),
  ).toEqual([true, false, false, false, false]);
});

test("whoAmI shows an IPv6 address in full", () => {
  const { body } = call(new CoreHarness().connect(30_000, { peerAddress: "2001:db8::1" }), wire.whoAmI);
  expect([body.readInt(), body.readString(), body.readString()]).toEqual([1, "ip", "2001:db8::1"]);
});

test("a completed SASL login names its user", () => {
  expect(saslOutcome({ kind: "accepted", ids: [], token: null, user: "bob@EXAMPLE" })).toMatchObject({
    err: 0,
    user: "bob@EXAMPLE",
  });
});

test("reading Keeper's API version selects its dialect, which an offer leaves in place", () => {
  const client = new CoreHarness({ server: { hasKeeperDiscovery: true } }).connect();
  expect(text(zk.data(client, "/keeper/api_version").data)).toBe("2");
  expect(
    ["1023", "x", "2000.5", "1024"].filter((size) => zk.getData(client, OFFER_PATH_PREFIX + size) === 0),
  ).toEqual(["1024"]);
  const { body } = call(client, wire.multiRead(wire.exists("/\0")));
  expect([body.readInt(), body.readBoolean(), body.readInt()]).toEqual([
    OpCode.exists,
    false,
    ErrorCode.BADARGUMENTS,
  ]);
});

test.each([true, false])("Keeper's flags announce TTL znodes if they are enabled: %s", (hasExtendedTypes) => {
  const client = new CoreHarness({ server: { hasKeeperDiscovery: true, hasExtendedTypes } }).connect();
  expect([...zk.data(client, "/keeper/feature_flags").data!]).toEqual([0xff, hasExtendedTypes ? 0xfe : 0xf6]);
});
