import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Readable } from "node:stream";
import { expect, onTestFinished, test } from "vitest";
import { findLeader, findServer } from "../../../../../src/cli/commands/backup/find-server.ts";
import { RemoteServer } from "../../../../../src/cli/commands/backup/remote-server.ts";
import { backupContext } from "../../../../support/cli/command-contexts.ts";
import { runMenagerie } from "../../../../support/cli/run-menagerie.ts";

interface Answer {
  status?: number;
  json?: object;
  checkpoint?: object;
}

/** An AdminServer with fixed answers. It drops the connection for any other command. */
async function serverWith(answers: Record<string, Answer>, authorization = "", logins: unknown[] = []) {
  const server = createServer((request, response) => {
    logins.push(request.headers.authorization);
    const answer = answers[/\/commands\/(\w+)/.exec(request.url!)![1]!];
    request.resume().on("end", () => {
      if (answer === undefined) return void response.destroy();
      const { status = 200, json = {}, checkpoint = {} } = answer;
      response.writeHead(status, {
        connection: "close",
        restore_zxid: "0x5",
        "backup-checkpoint": JSON.stringify(checkpoint),
      });
      response.end(JSON.stringify(json));
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return new RemoteServer(new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}/commands`), {
    authorization,
  });
}

const leading = (...members: object[]) => ({
  leader: { json: { is_leader: true, leader_id: 0 } },
  members: { json: { members } },
});

const snapshot = () => Readable.from([Buffer.of(1)]);

test.each([
  [401, "", "no", /401: no\. Pass the administrator's/],
  [403, "Basic eDp5", "no", /403: no\. The user that you gave/],
  [503, "", "no", /503: no$/],
  [404, "", "Unknown command: backup", /use --data-dir/],
])("the status %i is explained", async (status, authorization, error, message) => {
  const server = await serverWith({ backup: { status, json: { error } } }, authorization);
  await expect(server.checkpoint()).rejects.toMatchObject({
    kind: "unreachable",
    message: expect.stringMatching(message),
  });
});

test.each<[Record<string, Answer>, string]>([
  [{ restore: { json: { error: "full" } } }, "did not confirm the restore: full"],
  [{ restore: { status: 500 } }, "did not confirm the restore"],
  [{}, "may still have taken effect"],
])("a restore with the answers %j fails", async (answers, message) => {
  await expect((await serverWith(answers)).restore(snapshot())).rejects.toThrow(message);
});

test("a restore returns its zxid and warnings", async () => {
  const server = await serverWith({ restore: { json: { error: null, warnings: ["w"] } } });
  expect(await server.restore(snapshot())).toEqual({ zxid: "0x5", warnings: ["w"] });
});

test.each<[Record<string, Answer>, object | undefined]>([
  [{ configuration: { json: { data_dir: "/d", data_log_dir: "/l" } } }, { snapDir: "/d", logDir: "/l" }],
  [{ configuration: { json: { data_dir: "/d" } } }, undefined],
  [{}, undefined],
])("the answers %j give the directories %j", async (answers, expected) => {
  expect(await (await serverWith(answers)).directories()).toEqual(expected);
});

test("a follower leads to its leader, but never with another protocol", async () => {
  const { name } = await serverWith({ ...leading({ server_id: 0 }, { server_id: 1 }), backup: {} });
  const silent = await serverWith({});
  const leaderAt = async (admin_url?: string) =>
    (
      await serverWith({
        leader: { json: { is_leader: false, leader_id: 0 } },
        members: { json: { members: [{ server_id: 1 }, { server_id: 0, admin_url }] } },
      })
    ).leader();
  expect((await leaderAt(`${name}/commands`)).name).toBe(name);
  for (const url of [undefined, name.replace("http", "https"), `${silent.name}/commands`])
    await expect(leaderAt(url)).rejects.toThrow("AdminServer of server 0");
});

test("a follower does not lead to a server with other data, unless its own are damaged", async () => {
  const { name } = await serverWith({
    ...leading({ server_id: 0 }),
    backup: { checkpoint: { oldest: { czxid: 2, ctime: 1000 } } },
  });
  const leaderFor = async (checkpoint: object) =>
    (
      await serverWith({
        backup: { checkpoint },
        leader: { json: { is_leader: false, leader_id: 0 } },
        members: { json: { members: [{ server_id: 0, admin_url: `${name}/commands` }] } },
      })
    ).leader();
  expect((await leaderFor({ oldest: { czxid: 2, ctime: 1000 } })).name).toBe(name);
  expect((await leaderFor({ oldest: null, damage: "A gap." })).name).toBe(name);
  for (const oldest of [{ czxid: 2, ctime: 2000 }, null])
    await expect(leaderFor({ oldest })).rejects.toThrow("leads to a server with other data");
});

test.each<[string, Record<string, Answer>]>([
  ["another program", { leader: { status: 404 } }],
  ["a follower", { leader: { json: { is_leader: false, leader_id: 0 } } }],
  ["a leader with another id", { leader: { json: { is_leader: true, leader_id: 1 } } }],
  ["the leader of fewer members", leading({ server_id: 0, host: "a" })],
  ["the leader of other hosts", leading({ server_id: 0, host: "a" }, { server_id: 1, host: "other" })],
])("%s at the leader's address gets no password", async (_, answers) => {
  const logins: unknown[] = [];
  const { name } = await serverWith({ ...answers, backup: {} }, "", logins);
  const members = [
    { server_id: 0, host: "a", admin_url: `${name}/commands` },
    { server_id: 1, host: "b" },
  ];
  const follower = await serverWith(
    { leader: { json: { is_leader: false, leader_id: 0 } }, members: { json: { members } } },
    "Basic eDp5",
  );
  await expect(follower.leader()).rejects.toThrow("does not lead to its leader");
  expect(new Set(logins)).toEqual(new Set([undefined]));
});

test.each([
  ["Basic eDp5", "0.0.0.0", false],
  ["Basic eDp5", "127.0.0.1", true],
  ["ip", "0.0.0.0", true],
])("with the login %s, a referral over plain HTTP to %s is followed: %s", async (login, host, isFollowed) => {
  const logins: unknown[] = [];
  const { name } = await serverWith({ ...leading({ server_id: 0 }), backup: {} }, "", logins);
  // The wildcard address leads to the same server, but does not count as loopback.
  const members = [{ server_id: 0, admin_url: `${name.replace("127.0.0.1", host)}/commands` }];
  const follower = await serverWith(
    { leader: { json: { is_leader: false, leader_id: 0 } }, members: { json: { members } } },
    login,
  );
  const refusal = await follower.leader().then(
    () => "",
    (error: Error) => error.message,
  );
  expect([/without TLS: add .* to --admin/.test(refusal), logins.includes(login)]).toEqual([
    !isFollowed,
    isFollowed,
  ]);
});

const BACKUP_ANSWERS: Record<string, Answer> = {
  intact: {},
  damaged: { checkpoint: { damage: "A gap." } },
  denying: { status: 403 },
};

test.each([
  ["damaged denying intact", 2, findServer],
  ["denying damaged damaged denying", 1, findServer],
  ["denying damaged intact", 1, findLeader],
])("of the servers %s, number %i is chosen", async (kinds, chosen, find) => {
  const names = await Promise.all(
    kinds
      .split(" ")
      .map(async (kind) => (await serverWith({ leader: {}, backup: BACKUP_ANSWERS[kind]! })).name),
  );
  expect((await find(backupContext({ flags: { admin: names.join() }, warn() {} }))).name).toBe(names[chosen]);
});

test.each<[string[], number]>([
  [[], 0],
  [["2"], 0],
  [["0"], 1],
  [["3"], 1],
  [["2x"], 1],
])("leader transfer %j exits with %i if server 2 takes over", async (args, code) => {
  const { name } = await serverWith({
    srvr: { json: { version: "menagerie" } },
    transfer_leadership: { json: { error: null, outcome: "transferred", leader_id: 2, message: "m" } },
  });
  expect(await runMenagerie(["leader", "transfer", ...args, "--admin", name])).toMatchObject({ code });
});
