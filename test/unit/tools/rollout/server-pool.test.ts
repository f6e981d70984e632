import { expect, onTestFinished, test, vi } from "vitest";
import type { Client } from "../../../../src/client/index.ts";
import type { Member } from "../../../../src/monitor/member.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { startTestServer } from "../../../../src/testing/index.ts";
import { serverPoolOf } from "../../../../src/tools/rollout/server-pool.ts";
import { statWith } from "../../../support/clients/replies.ts";

test.each([
  [[1, 200], 200],
  [[1, 456], 456],
  [[200, 456], undefined],
])(
  "among the members %j, a server without conf whose sessions start with 200 is %s",
  async (ids, serverId) => {
    const server = await startTestServer();
    onTestFinished(() => server[Symbol.asyncDispose]());
    const prototype: Client = Object.getPrototypeOf(await server.connect());
    const data = Buffer.from(ids.map((id) => `server.${id}=zk${id}:1:2`).join("\n"));
    onTestFinished(() => void vi.restoreAllMocks());
    vi.spyOn(prototype, "get").mockResolvedValue({ data, stat: statWith() });
    vi.spyOn(prototype, "session", "get").mockReturnValue({
      id: new Int64(200 << 24, 0),
      password: new Uint8Array(16),
      timeoutMs: 9000,
    });
    const member = {
      name: "zk",
      address: server.connectString,
      serverId: undefined,
      word: async (word: string) =>
        word === "srvr"
          ? "Zookeeper version: 3.9.6\nZxid: 0x1\nMode: follower\n"
          : `${word} is not executed because it is not in the whitelist.\n`,
      command: () => Promise.reject(new Error("no AdminServer")),
    };
    expect(await serverPoolOf([member], {}).read()).toMatchObject([
      { serverId, membership: { servers: ids.map((id) => ({ id })) } },
    ]);
  },
);

test("a reading marks the digests of an Apache follower that may use another charset", async () => {
  const server = await startTestServer();
  onTestFinished(() => server[Symbol.asyncDispose]());
  const member = (role: string, version: string, counter: string) => ({
    name: role,
    address: server.connectString,
    serverId: undefined,
    word: async (word: string) =>
      word === "mntr"
        ? `zk_version\t${version}\nzk_server_state\t${role}\nzk_${counter}\t1\n`
        : `Zookeeper version: ${version}\nZxid: 0x1\nMode: ${role}\n`,
    command: () => Promise.reject(new Error("no AdminServer")),
  });
  const members = [
    member("leader", "3.9.4-menagerie-0.3.0", "has_non_ascii_paths"),
    member("follower", "3.9.6", "digest_mismatches_count"),
  ];
  expect((await serverPoolOf(members, {}).read())[1]).toMatchObject({ hasIncomparableDigests: true });
});

function apacheMember(id: number, role: string, wordReply: string): Member {
  const reply = {
    version: "3.9.6",
    server_id: id,
    server_stats: { server_state: role, last_processed_zxid: 1 },
    error: null,
  };
  return {
    name: `zk${id}`,
    address: "",
    serverId: id,
    word: async () => wordReply,
    command: async () => JSON.stringify(reply),
  };
}

test("an Apache leader with leaderServes=no has the membership of its follower", async () => {
  const members = [
    apacheMember(1, "leader", "This ZooKeeper instance is not currently serving requests\n"),
    apacheMember(2, "follower", "membership: \nserver.1=a:1:2\nserver.2=b:1:2\n"),
  ];
  const [leader] = await serverPoolOf(members, {}).read();
  expect(leader).toMatchObject({ role: "leader", membership: { servers: [{ id: 1 }, { id: 2 }] } });
});

test("such a leader does not take its membership from a member that is down", async () => {
  const refuse = () => Promise.reject(new Error("refused"));
  const members = [
    { ...apacheMember(3, "follower", ""), word: refuse, command: refuse },
    apacheMember(1, "leader", "This ZooKeeper instance is not currently serving requests\n"),
    apacheMember(2, "follower", "membership: \nserver.1=a:1:2\nserver.2=b:1:2\n"),
  ];
  expect(
    (await serverPoolOf(members, {}).read()).map(({ membership }) => membership?.servers.length),
  ).toEqual([undefined, 2, 2]);
});
