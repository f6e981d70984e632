// How a command finds all members from one address, against servers that answer from a script.
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { performance } from "../../../src/base/real-time.ts";
import { EnsembleMembers, type MemberSearch } from "../../../src/monitor/ensemble-members.ts";
import { rememberedMembers, rememberMembers } from "../../../src/monitor/remembered-members.ts";

const host = "127.0.0.1";

async function listening(server: Server): Promise<number> {
  await once(server.listen(0, host), "listening");
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

function newHome(): { HOME: string } {
  const HOME = mkdtempSync(join(tmpdir(), "menagerie-home-"));
  onTestFinished(() => rmSync(HOME, { recursive: true }));
  return { HOME };
}

/** Three members with one AdminServer, which answers each command with its path. A member that is down says nothing. */
async function scriptedEnsemble() {
  const state = { hasAdmin: true, listed: [1, 2, 3], down: new Set<number>(), questions: 0 };
  const adminPort = await listening(
    createHttpServer(({ url, socket }, response) => {
      if (!state.hasAdmin) return void socket.destroy();
      response.setHeader("connection", "close").end(url!.endsWith("instance") ? '{"instance":"a"}' : url);
    }),
  );
  const ports: number[] = [];
  const answer = (serverId: number, word: string): string => {
    state.questions++;
    if (state.down.has(serverId)) return "";
    if (word === "srvr") return "Zookeeper version: menagerie\nMode: follower\n";
    const members = state.listed.map((id) => ({ id, host, port: ports[id] ?? null, securePort: null }));
    const location = { address: host, port: adminPort, schemes: ["http"], path: "/commands", instance: "a" };
    return JSON.stringify({ state: "listening", ...location, serverId, members });
  };
  for (const id of [1, 2, 3])
    ports[id] = await listening(
      createServer((socket) =>
        socket.on("error", () => {}).once("data", (word) => socket.end(answer(id, String(word).trim()))),
      ),
    );
  let nowMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  return {
    state,
    adminPort,
    ports,
    advance: (ms: number) => (nowMs += ms),
    from: (ids: number[], search: Partial<MemberSearch> = {}) =>
      new EnsembleMembers(
        ids.map((id) => ({ host, port: ports[id]!, adminUrl: undefined })),
        { client: {}, variables: {}, ...search },
      ),
    idsOf: async (members: EnsembleMembers) =>
      (await members.all()).map(({ address }) => ports.indexOf(Number(address!.split(":")[1]))),
  };
}

test("the named server comes first, and the others have their ids", async () => {
  const { from, idsOf } = await scriptedEnsemble();
  const members = from([2]);
  expect(members.found).toBeUndefined();
  expect(await idsOf(members)).toEqual([2, 1, 3]);
  expect((await members.all()).map(({ serverId }) => serverId)).toEqual([undefined, 1, 3]);
  expect(members.found).toMatchObject({ others: [{ id: 1 }, { id: 3 }], unlocated: [] });
});

test("a later search does not delay its caller, keeps the known members, and survives the named server", async () => {
  const { from, idsOf, state, advance } = await scriptedEnsemble();
  const members = from([1]);
  const [, second] = await members.all();
  state.listed = [1, 2];
  state.down.add(1);
  advance(10_000);
  expect(await idsOf(members)).toEqual([1, 2, 3]);
  await expect.poll(() => idsOf(members), { timeout: 30_000, interval: 5 }).toEqual([1, 2]);
  expect((await members.all())[1]).toBe(second);
});

describe("when the named server is down", () => {
  test("the members of an earlier command are asked, unless they belong to another ensemble by now", async () => {
    const { from, idsOf, state } = await scriptedEnsemble();
    const variables = newHome();
    await from([1], { variables }).all();
    state.down.add(2).add(1);
    expect(await idsOf(from([2], { variables }))).toEqual([2, 1, 3]);
    expect(await idsOf(from([2]))).toEqual([2]);
    state.listed = [1, 3];
    const strangers = from([2], { variables });
    expect([await idsOf(strangers), strangers.found]).toEqual([[2], undefined]);
  });

  test("nothing is known from a command that named several servers", async () => {
    const { from } = await scriptedEnsemble();
    const variables = newHome();
    await from([1, 2], { variables }).all();
    expect(readdirSync(variables.HOME)).toEqual([]);
  });
});

describe("an AdminServer", () => {
  test("of a member that was found is looked up once, and again only 10 s after it has failed", async () => {
    const { from, state, advance } = await scriptedEnsemble();
    const other = (await from([1]).all())[1]!;
    const questionsFor = async (expected: string) => {
      state.questions = 0;
      expect(await other.command("mntr").catch(() => "failed")).toBe(expected);
      return state.questions;
    };
    expect(await questionsFor("/commands/mntr")).toBe(2);
    advance(10_000);
    expect(await questionsFor("/commands/mntr")).toBe(0);
    state.hasAdmin = false;
    expect([
      await questionsFor("failed"),
      await questionsFor("failed"),
      await questionsFor("failed"),
    ]).toEqual([0, 2, 0]);
    state.hasAdmin = true;
    expect(await questionsFor("/commands/mntr")).toBe(0);
  });

  test("of a named server is looked up after 10 s, and none with --admin none", async () => {
    const { from, advance } = await scriptedEnsemble();
    const [named] = from([1]).named;
    const without = await from([1], { admin: "none" }).all();
    advance(9999);
    await expect(named!.command("mntr")).rejects.toThrow("not known");
    advance(1);
    expect(await named!.command("mntr")).toBe("/commands/mntr");
    for (const member of without) await expect(member.command("mntr")).rejects.toThrow("not known");
  });
});

describe("the cache of members", () => {
  const [a, b, c] = ["a", "b", "c"].map((name) => ({ host: name, port: 1 }));

  test("has a private file for each member, which is replaced only when the list changes", () => {
    const variables = newHome();
    const directory = join(variables.HOME, ".cache/menagerie/members");
    const inodes = () => readdirSync(directory).map((name) => statSync(join(directory, name)).ino);
    rememberMembers([c!], variables);
    rememberMembers([b!, a!], variables);
    const before = inodes();
    rememberMembers([a!, b!], variables);
    expect([inodes(), before.length]).toEqual([before, 2]);
    if (process.platform !== "win32") expect(statSync(directory).mode & 0o777).toBe(0o700);
    rememberMembers([a!, c!], variables);
    expect([a, b].map((each) => rememberedMembers(each!, variables))).toMatchObject([
      [a, c],
      [a, b],
    ]);
  });

  test("that cannot be written is empty", () => {
    const XDG_CACHE_HOME = join(newHome().HOME, "file");
    writeFileSync(XDG_CACHE_HOME, "");
    for (const variables of [{ XDG_CACHE_HOME }, {}]) {
      rememberMembers([a!, b!], variables);
      expect(rememberedMembers(a!, variables)).toEqual([]);
    }
  });
});

test("the cache ignores empty variables and the spelling of a host", () => {
  const variables = { ...newHome(), XDG_CACHE_HOME: "", LOCALAPPDATA: "" };
  const members = [1, 2].map((port) => ({ host, port }));
  rememberMembers(members, variables);
  expect(rememberedMembers({ host: "LocalHost", port: 2 }, variables)).toMatchObject(members);
});

test("concurrent commands wait for one lookup, which a port cannot replace on a shared host", async () => {
  const { from, state, adminPort } = await scriptedEnsemble();
  const other = (await from([1], { admin: String(adminPort) }).all())[1]!;
  state.questions = 0;
  expect(await Promise.all([other.command("a"), other.command("b")])).toEqual(["/commands/a", "/commands/b"]);
  expect(state.questions).toBe(2);
});

test("only the first search warns of a named server that has been removed", async () => {
  const { from, idsOf, state, advance, ports } = await scriptedEnsemble();
  ports[3] = await listening(createServer((socket) => socket.once("data", () => socket.resetAndDestroy())));
  const warn = vi.fn();
  const members = from([1, 3], { warn });
  state.listed = [1];
  expect(await Promise.all([idsOf(members), idsOf(members)])).toEqual([[1], [1]]);
  state.listed = [1, 2];
  advance(10_000);
  await expect.poll(() => idsOf(members), { timeout: 120_000, interval: 5 }).toEqual([1, 2]);
  expect(warn).toHaveBeenCalledOnce();
});

test("no member may count as hidden while another, which may be the leader, has no address", async () => {
  const { from, state } = await scriptedEnsemble();
  const marks = async () => (await from([1]).all()).map(({ isDiscovered }) => isDiscovered === true);
  expect(await marks()).toEqual([false, true, true]);
  state.listed.push(4);
  expect(await marks()).toEqual([false, false, false]);
});
