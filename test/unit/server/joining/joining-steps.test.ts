// Joining and `menagerie member`, against an ensemble that loses replies and is changed by others.

import { describe, expect, onTestFinished, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import type { Client } from "../../../../src/client/client.ts";
import { KeeperError, SessionExpiredError } from "../../../../src/client/errors.ts";
import { configFromEntries } from "../../../../src/config/load.ts";
import { applyEdits } from "../../../../src/core/members/member-change.ts";
import { formatMembership } from "../../../../src/core/quorum/membership-text.ts";
import { parseServerLine } from "../../../../src/core/quorum/server-line.ts";
import { ErrorCode, type ErrorName } from "../../../../src/protocol/error-code.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { awaitMembership } from "../../../../src/server/joining/await-membership.ts";
import { submitEdit } from "../../../../src/server/joining/ensemble-session.ts";
import { JoinContext } from "../../../../src/server/joining/join-context.ts";
import { JoinFiles } from "../../../../src/server/joining/join-files.ts";
import { MemberEditor } from "../../../../src/server/joining/member-editor.ts";
import { completeJoin } from "../../../../src/server/joining/promotion.ts";
import { EpochFiles } from "../../../../src/storage/directory/epoch-files.ts";
import { AWAITING_LEADER } from "../../../../src/storage/directory/file-names.ts";
import { encodeSafetyRecord } from "../../../../src/storage/directory/safety-record.ts";
import { FakeAdminView } from "../../../support/admin/fake-admin-view.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { membershipOf } from "../../../support/core/membership.ts";
import { newDisk, openDirectory, zx } from "../../../support/data/storage.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";
import { type Overrides, override } from "../../../support/override.ts";
import { newPorts } from "../../../support/servers/server-parts.ts";
import { RecordedLog } from "../../../support/servers/test-server.ts";

const ZXID = makeZxid(3, 5);
const serving = (zxid: number = ZXID) => `Zxid: 0x${zxid.toString(16)}\nMode: follower\n`;
const NEW = "Joining: new\n";
const rejection = (code: ErrorName) =>
  new KeeperError({ code, codeNumber: ErrorCode[code], path: undefined, op: "reconfig", zxid: ZXID });

function configOf(id: number) {
  const entries = {
    dataDir: "/data",
    tickTime: "2000",
    initLimit: "10",
    syncLimit: "5",
    "member.seeds": "h1:2181,h2:2181",
    "member.address": `h${id}:2888:3888;2181`,
    "member.id": `${id}`,
    "member.bootstrapUntil": "2100-01-01T00:00:00Z",
  };
  return configFromEntries(entries, [], () => undefined);
}

/** A negative id is an observer. */
function ensembleOf(ids: number[]) {
  let members = membershipOf(ids, 1);
  const text = () => formatMembership(members);
  const apply = async (edit: Parameters<Client["reconfig"]>[0]) => {
    if (edit.fromConfig !== members.version) throw rejection("BADVERSION");
    const joining = [edit.joining!]
      .flat()
      .map((line) => parseServerLine(Number(/\d+/.exec(line)), line.split("=")[1]!, false));
    members = {
      ...applyEdits(members, [{ joining, leaving: [edit.leaving!].flat().map(Number) }]),
      version: zx(members.version + 1),
    };
    return { text: text() };
  };
  const client = {
    lastZxid: ZXID,
    async multi() {},
    config: async () => ({ text: text() }),
    reconfig: vi.fn(apply),
    close: vi.fn(),
  } satisfies Overrides<Client>;
  const [clock, disk] = [new VirtualClock(), newDisk()];
  const seeds = {
    connect: vi.fn(async () => idleClient(client)),
    status: vi.fn(async (_seed: unknown) => serving()),
  };
  return {
    client,
    clock,
    disk,
    seeds,
    apply,
    text,
    ports: { ...newPorts({ clock, timer: clock, disk }), seeds },
    editor: new MemberEditor({ client: idleClient(client), status: seeds.status, async pause() {} }),
    ids: () => members.servers.map(({ id, peerType }) => (peerType === "observer" ? -id : id)),
    set(next: number[]) {
      members = membershipOf(next, members.version + 1);
    },
  };
}

describe("an operator's change", () => {
  test.each([
    "request",
    "reply",
    "nothing, request",
    "nothing, reply",
    "reply, request",
    "reply, request, request, reply",
  ])("promotes the second voter although its reconfigs lose: %s", async (losses) => {
    const { editor, client, apply, ids } = ensembleOf([1, -2]);
    for (const lost of losses.split(", ")) {
      client.reconfig.mockImplementationOnce(async (edit) => {
        if (lost === "nothing") return apply(edit);
        if (lost === "reply") await apply(edit);
        throw new SessionExpiredError("expired");
      });
    }
    expect(await editor.change(() => ({ kind: "promote", id: 2 }))).toMatchObject({
      isChange: true,
      summary: "make server 2 a voter",
    });
    expect(ids()).toEqual([1, 2]);
  });

  test("is checked again if another one comes first", async () => {
    const { editor, client, apply, set, ids } = ensembleOf([1, 2, 3, 4]);
    client.reconfig.mockImplementationOnce((edit) => {
      set([1, 2, 4]);
      return apply(edit);
    });
    expect((await editor.change(() => ({ kind: "remove", ids: [4] }))).rejection).toMatch("--force");
    expect(ids()).toEqual([1, 2, 4]);
  });

  test.each([
    ["RECONFIGINPROGRESS", 50],
    ["NEWCONFIGNOQUORUM", 50],
    ["NOAUTH", 1],
  ] as const)("fails with %s after %i attempts", async (code, attempts) => {
    const { editor, client } = ensembleOf([1, 2, -3]);
    client.reconfig.mockRejectedValue(rejection(code));
    await expect(editor.change(() => ({ kind: "promote", id: 3 }))).rejects.toMatchObject({ code });
    expect(client.reconfig).toHaveBeenCalledTimes(attempts);
  });

  test("waits for members that are briefly behind", async () => {
    const { editor, seeds } = ensembleOf([1, 2, -3]);
    for (let probe = 0; probe < 30; probe++) seeds.status.mockResolvedValueOnce(serving(ZXID - 1));
    expect(await editor.change(() => ({ kind: "promote", id: 3 }))).toMatchObject({ isChange: true });
  });
});

describe("a running server that joins", () => {
  function joining(ids: number[]) {
    const ensemble = ensembleOf(ids);
    const own = { lastProcessedZxid: ZXID - 1, state: "observer", text: ensemble.text };
    const view = override(new FakeAdminView(), {
      isServing: () => true,
      serverState: () => own.state,
      statistics: () => own,
      quorum: () => ({ membership: own.text().split("\n") }),
    });
    const joined = completeJoin(configOf(2), ensemble.ports, {
      view: view,
      ended: new Promise(() => {}),
    });
    return {
      ...ensemble,
      own,
      hasEnded: () => ensemble.clock.advance(30_000).then(() => hasSettled(joined)),
    };
  }

  test("becomes a voter only when it has caught up and has a leader, and closes every session", async () => {
    const { own, ids, hasEnded, client, seeds } = joining([1, -2, 3]);
    expect(await hasEnded()).toBe(false);
    Object.assign(own, { lastProcessedZxid: ZXID, state: "read-only" });
    expect([await hasEnded(), ids()]).toEqual([false, [1, -2, 3]]);
    own.state = "observer";
    client.reconfig.mockRejectedValueOnce(rejection("BADVERSION"));
    expect([await hasEnded(), ids()]).toEqual([true, [1, 2, 3]]);
    expect(client.close).toHaveBeenCalledTimes(seeds.connect.mock.calls.length);
  });

  test("stays out after an operator has removed it", async () => {
    const { own, ids, set, hasEnded } = joining([1, -2, 3]);
    await hasEnded();
    set([1, 3]);
    own.lastProcessedZxid = ZXID;
    expect([await hasEnded(), ids()]).toEqual([true, [1, 3]]);
  });

  test("becomes the second voter although it has not yet seen itself leave, and the reply was lost", async () => {
    const { own, ids, text, hasEnded, client, apply } = joining([1, -2]);
    const outdated = text();
    Object.assign(own, { lastProcessedZxid: ZXID, text: () => outdated });
    client.reconfig.mockImplementationOnce((edit) =>
      apply(edit).then(() => Promise.reject(new Error("lost"))),
    );
    expect([await hasEnded(), ids()]).toEqual([true, [1, 2]]);
  });
});

describe("a server without data", () => {
  test.each([
    ["", true],
    ["not serving\n", false],
  ])("creates an ensemble among empty seeds after one has answered %j: %s", async (response, creates) => {
    const { seeds, ports, clock } = ensembleOf([1]);
    seeds.status.mockResolvedValue(NEW).mockResolvedValueOnce(NEW).mockResolvedValueOnce(response);
    const admitted = awaitMembership(configOf(1), ports);
    await clock.advance(5000);
    expect(await hasSettled(admitted)).toBe(creates);
  });

  test.each([
    [2, 3],
    [7, 7],
  ])("that has accepted epoch %i waits for a leader of epoch %i", async (before, expected) => {
    const { seeds, ports, clock, disk } = ensembleOf([1, 2, 3]);
    disk.put("/data/version-2/acceptedEpoch", Buffer.from(`${before}`));
    seeds.status.mockRejectedValueOnce(new Error("refused"));
    await clock.runUntil(awaitMembership(configOf(3), ports));
    expect(seeds.connect.mock.calls.flat()[0]).toEqual(["h2:2181"]);
    expect(await new EpochFiles(disk, "/data/version-2").readAccepted()).toBe(expected);
    expect(await disk.list("/data/version-2")).toContain(AWAITING_LEADER);
  });
});

test.each([
  [[], "nothing"],
  [["log.1"], "traces"],
  [["currentEpoch"], "traces"],
  [[AWAITING_LEADER], "traces"],
  [["log.1", "currentEpoch"], "data"],
  [["snapshot.1"], "data"],
  [["snapshot.1", "snapshot.4", "safety.committed"], "snapshots"],
  [["snapshot.1", "snapshot.5", "safety.committed"], "data"],
  [["snapshot.1", "log.2", "safety.committed"], "data"],
])("if txn 5 is committed, the files %j count as %s", async (names, expected) => {
  const disk = newDisk();
  const directory = await openDirectory(disk);
  for (const name of names)
    disk.put(
      `${directory.snapDir}/${name}`,
      encodeSafetyRecord((writer) => writer.writeZxid(zx(5))),
    );
  expect(await new JoinFiles(configOf(1), disk, directory).contents()).toBe(expected);
});

describe("the files of a server that joins", () => {
  test("keep a proposed configuration when the members move out of the settings", async () => {
    const { disk, ports } = ensembleOf([1]);
    disk.put("/data/version-2/install.snapshot.1", Buffer.of(1));
    const base = configOf(1);
    const members = { membership: membershipOf([1, 2], 1), lastSeenMembership: membershipOf([1, 2, 3], 2) };
    const config = override({ ...base }, { joining: { membersFrom: "zoo.cfg" }, ensemble: members });
    expect((await awaitMembership(config, ports)).ensemble).toMatchObject(members);
  });

  test("do not count as empty if only the log is lost", async () => {
    const { disk, ports, clock } = ensembleOf([1, 2, 3]);
    for (const name of ["snapshot.1", "safety.committed"])
      disk.put(
        `/data/version-2/${name}`,
        encodeSafetyRecord((writer) => writer.writeZxid(zx(5))),
      );
    await clock.runUntil(awaitMembership(configOf(3), ports));
    expect(await disk.list("/data/version-2")).not.toContain(AWAITING_LEADER);
  });

  test.each([
    ["awaitLeader", serving()],
    ["writeInitializeMarker", NEW],
  ] as const)("list no members before %s has ended", async (method, response) => {
    const { disk, ports, seeds } = ensembleOf([1, 2, 3]);
    const writes = new HeldCalls();
    const spy = vi.spyOn(JoinFiles.prototype, method).mockImplementation(writes.call);
    onTestFinished(() => spy.mockRestore());
    seeds.status.mockResolvedValue(response);
    const admitted = awaitMembership(configOf(1), ports);
    await nextTurn();
    expect(disk.paths()).not.toContain("/data/members.cfg");
    await writes.resolve(0);
    await admitted;
    expect(disk.paths()).toContain("/data/members.cfg");
  });
});

test("each reconfig names the version before it, even 0", async () => {
  const { editor, client } = ensembleOf([1, -2]);
  await editor.change(() => ({ kind: "promote", id: 2 }));
  await expect(
    submitEdit(idleClient(client), membershipOf([1]), { joining: [], leaving: [2] }),
  ).rejects.toThrow();
  expect(client.reconfig.mock.calls.map(([{ fromConfig }]) => fromConfig)).toEqual([1, 2, 0]);
});

test("an attempt can be aborted, and lasts until its session is closed", async () => {
  const { ports, client, seeds } = ensembleOf([1]);
  const [{ signal }, closes] = [new AbortController(), new HeldCalls()];
  client.close.mockImplementation(closes.call);
  const result = new JoinContext(configOf(2), ports, signal).attempt(["h1:2181"], async () => 7);
  expect(await hasSettled(result)).toBe(false);
  await closes.resolve(0);
  expect([await result, seeds.connect.mock.calls]).toEqual([7, [[["h1:2181"], 10_000, signal]]]);
});

test.each([
  ["NOAUTH", "member.authFile"],
  ["RECONFIGDISABLED", "reconfigEnabled"],
  ["NEWCONFIGNOQUORUM", "too few voters"],
  ["BADARGUMENTS", "member.address"],
] as const)("%s is explained once a minute", async (code, advice) => {
  const [{ clock, seeds }, log] = [ensembleOf([1]), new RecordedLog()];
  const context = new JoinContext(configOf(2), { ...newPorts({ clock, log }), seeds }, undefined);
  for (const count of [1, 1, 2]) {
    for (const each of [code, "BADVERSION"] as const)
      await context.attempt([], () => Promise.reject(rejection(each)));
    expect(log.messages("warn")).toEqual(Array(count).fill(expect.stringContaining(advice)));
    await clock.advance(30_000);
  }
});

test.each([
  ["serves but lags", true, 60_000],
  ["stops during its attempt", false, 21_000],
])("an unlisted server that %s does not add itself", async (_name, serves, endMs) => {
  const { ports, clock, text, client } = ensembleOf([1, 3, 4]);
  const view = override(new FakeAdminView(), {
    isServing: () => serves,
    serverState: () => "observer",
    statistics: () => ({ lastProcessedZxid: 0 }),
    quorum: () => ({ membership: text().split("\n") }),
  });
  await clock.runUntil(
    completeJoin(configOf(2), ports, {
      view: view,
      ended: new Promise<void>((end) => clock.after(endMs, end)),
    }),
  );
  expect(client.reconfig).not.toHaveBeenCalled();
});
