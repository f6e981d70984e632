// How the commands find and call an AdminServer, against servers that answer from a script.
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, createServer, type Server } from "node:net";
import { text } from "node:stream/consumers";
import { describe, expect, onTestFinished, test } from "vitest";
import { findLeader, findServer } from "../../../../src/cli/commands/backup/find-server.ts";
import { RemoteServer } from "../../../../src/cli/commands/backup/remote-server.ts";
import { adminAccessOf } from "../../../../src/cli/frame/admin-access.ts";
import { callAdmin } from "../../../../src/cli/frame/admin-call.ts";
import { adminListOf } from "../../../../src/cli/frame/members.ts";
import { discoverAdmin } from "../../../../src/monitor/admin-discovery.ts";
import { backupContext } from "../../../support/cli/command-contexts.ts";

async function listening(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

type Reply = readonly [status: number, body: unknown, headers?: Record<string, string>];

/** Answers by the last segment of the path, and breaks the connection for any other. */
async function adminServer(replies: Record<string, Reply>) {
  const requests: string[] = [];
  const port = await listening(
    createHttpServer(async (request, response) => {
      requests.push(`${request.url} ${request.headers.authorization} ${await text(request)}`.trim());
      const [status, body, headers] = replies[request.url!.replace(/.*\/|\?.*/g, "")] ?? [];
      if (status === undefined) return void request.socket.destroy();
      response.writeHead(status, { connection: "close", ...headers });
      response.end(typeof body === "string" ? body : JSON.stringify(body));
    }),
  );
  return { port, url: `http://127.0.0.1:${port}`, requests };
}

/** Answers `srvr` with this version, and each `admn` with the next location. */
async function clientPort(version: string, ...locations: unknown[]) {
  const answer = (word: string) =>
    word === "srvr" ? `Zookeeper version: ${version}\n` : JSON.stringify(locations.shift() ?? "");
  const server = createServer((socket) =>
    socket.on("error", () => {}).once("data", (word) => socket.end(answer(String(word).trim()))),
  );
  return { host: "127.0.0.1", port: await listening(server) };
}

describe("discovery", () => {
  const at = (port: number, fields = {}) => ({
    state: "listening",
    address: "127.0.0.1",
    port,
    schemes: ["http"],
    path: "/commands",
    instance: "a",
    ...fields,
  });
  const problem = (part: string, hasReported: boolean) => ({
    problem: expect.stringContaining(part),
    hasReported,
  });

  test("waits for an AdminServer that is starting, and checks that the address leads to it", async () => {
    const { port, url } = await adminServer({ instance: [200, { instance: "a" }] });
    const server = await clientPort(
      "menagerie",
      { state: "starting" },
      at(port),
      at(port, { instance: "b" }),
    );
    expect(await discoverAdmin(server, {})).toEqual({ url: `${url}/commands` });
    expect(await discoverAdmin(server, {})).toEqual(problem("leads to another server", true));
    const broken = await clientPort("menagerie", at((await adminServer({})).port), { state: "off" });
    expect(await discoverAdmin(broken, {})).toEqual(problem("cannot be used", true));
    expect(await discoverAdmin(broken, {})).toEqual(problem("admin.enableServer=true", true));
  });

  test.each([{ port: 0 }, { port: 65_536 }, { address: "a/b" }, { instance: 1 }])(
    "ignores a report with %j",
    async (fields) => {
      expect(await discoverAdmin(await clientPort("menagerie", at(1, fields)), {})).toEqual(
        problem("does not report", false),
      );
    },
  );

  test("does not ask Apache, for which a caller may assume a port", async () => {
    const { port } = await clientPort("3.9.3", { state: "off" }, { state: "off" });
    expect([
      await adminListOf(`127.0.0.1:${port}`, {}, {}, 1),
      await adminListOf(`127.0.0.1:${port}`, {}, {}),
    ]).toEqual(["1", "none"]);
    expect(await adminListOf("127.0.0.1:99999", {}, {})).toBeUndefined();
  });
});

test.each([
  [{ admin: "65535", server: "a:1,b:2" }, "http://a:65535/commands http://b:65535/commands"],
  [{ admin: "a, https://b/other", tls: true }, "https://a:8080/commands https://b/other"],
])("%j names the AdminServers %s", async (flags, urls) => {
  expect((await adminAccessOf(flags, {})).urls.join(" ")).toBe(urls);
});

describe("an admin command", () => {
  const CALL = {
    command: "act",
    body: { id: 1 },
    subject: "Acting",
    onApache: "Not on Apache.",
    onUnknown: "Check.",
  };
  const SERVING: Reply = [200, { version: "menagerie" }];
  const call = (...urls: string[]) =>
    callAdmin({ flags: { admin: urls.join() }, variables: { MENAGERIE_AUTH: "a:b" } }, CALL);

  test("is sent once, to the first Menagerie server that serves", async () => {
    const idle = await adminServer({ srvr: [200, { error: "idle" }] });
    const serving = await adminServer({ srvr: SERVING, act: [200, { done: 1 }] });
    expect(await call(idle.url, serving.url, serving.url)).toEqual({ done: 1 });
    expect(serving.requests).toEqual(["/commands/srvr Basic YTpi", '/commands/act Basic YTpi {"id":1}']);
  });

  test.each<[Record<string, Reply>, string, string]>([
    [{ srvr: [200, { version: "3.9.3" }] }, "UNREACHABLE", "Not on Apache."],
    [{ srvr: [200, "<html>"] }, "UNREACHABLE", "is not an AdminServer"],
    [{ srvr: SERVING }, "UNKNOWN", "Check."],
    [{ srvr: SERVING, act: [403, { error: "denied" }] }, "NOAUTH", "denied. Specify an administrator"],
    [
      { srvr: SERVING, act: [200, { error: "busy", outcome: "rejected" }] },
      "REJECTED",
      "Acting did not succeed: busy.",
    ],
  ])("explains a failure (%#)", async (replies, code, message) => {
    await expect(call((await adminServer(replies)).url)).rejects.toMatchObject({
      code,
      exitCode: 1,
      message: expect.stringContaining(message),
    });
  });
});

describe("the source of a backup", () => {
  const remote = async (replies: Record<string, Reply>, authorization = "ip") =>
    new RemoteServer(new URL((await adminServer(replies)).url), { authorization });
  const rejection = (part: string) => ({ kind: "unreachable", message: expect.stringContaining(part) });
  async function* upload() {
    yield Buffer.from("snapshot");
  }

  test.each<[Reply, string, string]>([
    [[200, { error: "Unknown command: backup" }], "ip", "use --data-dir on its machine"],
    [[401, { error: "no" }], "ip", "Pass the administrator's USER:PASSWORD"],
    [[403, { error: "no" }], "Basic YTpi", "the password is wrong. `menagerie acl get /`"],
    [[502, "<html>"], "ip", "status 502 and no JSON"],
  ])("that answers %j is explained", async (backup, authorization, message) => {
    await expect((await remote({ backup }, authorization)).checkpoint()).rejects.toMatchObject(
      rejection(message),
    );
  });

  test("leads to its leader with the same identity, but never to another protocol", async () => {
    const leader = await adminServer({
      leader: [200, { is_leader: true, leader_id: 2 }],
      members: [200, { members: [{ server_id: 2 }] }],
      backup: [200, {}, { "backup-checkpoint": "{}" }],
      restore: [200, { warnings: ["mind"] }, { restore_zxid: "0x5" }],
    });
    const followerOf = (admin_url: string) =>
      remote({
        leader: [200, { is_leader: false, leader_id: 2 }],
        members: [200, { members: [{ server_id: 2, admin_url }] }],
      });
    expect(await (await (await followerOf(leader.url)).leader()).restore(upload())).toEqual({
      zxid: "0x5",
      warnings: ["mind"],
    });
    expect(leader.requests).toEqual([
      "/leader undefined",
      "/members undefined",
      "/backup?part=checkpoint ip",
      "/restore?keep_sessions=true&allow_unrelated=true ip snapshot",
    ]);
    await expect((await followerOf(leader.url.replace("http", "https"))).leader()).rejects.toMatchObject(
      rejection("of server 2 to --admin"),
    );
  });

  test("is the first healthy server, and a damaged one only if there is no other", async () => {
    const serverWith = async (checkpoint: object) =>
      (await adminServer({ backup: [200, {}, { "backup-checkpoint": JSON.stringify(checkpoint) }] })).url;
    const damaged = await serverWith({ damage: "a gap" });
    const later = await serverWith({ damage: "a gap" });
    const healthy = await serverWith({});
    const warnings: string[] = [];
    const choose = async (...urls: string[]) =>
      (await findServer(backupContext({ flags: { admin: urls.join() }, warn: warnings.push.bind(warnings) })))
        .name;
    expect([await choose(damaged, healthy), warnings]).toEqual([healthy, [`${damaged} is damaged: a gap`]]);
    expect(await choose(damaged, later)).toBe(damaged);
  });

  test("is no target for a restore if it leads but does not admit the environment's user", async () => {
    const { url, requests } = await adminServer({ leader: [200, {}], backup: [403, { error: "no" }] });
    const context = { flags: { admin: url }, variables: { MENAGERIE_AUTH: "a:b" } };
    await expect(findLeader(backupContext(context))).rejects.toMatchObject(rejection("status 403"));
    expect(requests[0]).toBe("/commands/leader Basic YTpi");
  });

  test("never reports a restore that was not confirmed", async () => {
    await expect(
      (await remote({ restore: [200, { error: "full" }] })).restore(upload()),
    ).rejects.toMatchObject(rejection("did not confirm"));
    await expect((await remote({})).restore(upload())).rejects.toMatchObject(
      rejection("may still have taken effect"),
    );
  });
});
