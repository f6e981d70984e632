import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { TOKEN_HEADER } from "../../../src/dashboard/shared/api.ts";
import { sendFourLetterWord } from "../../../src/transport/dialling/four-letter-client.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";

const TRUST = { "admin.trustLocalCallers": "true" };

test("a restore through a tunnel never goes to another server that has the reported port here", async () => {
  const remote = await startWithAdmin(TRUST);
  const local = await startWithAdmin(TRUST);
  const directory = mkdtempSync(join(tmpdir(), "tunnel-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const backup = await runMenagerie([
    "backup",
    directory,
    "--server",
    `127.0.0.1:${remote.server.clientPort}`,
  ]);
  expect(backup.code).toBe(0);
  const client = await local.client();
  await client.create("/precious");
  // On two machines both AdminServers would have one port number. Here the tunnel has to rewrite it.
  const tunnel = createServer({ allowHalfOpen: true }, (socket) =>
    socket.once("data", async (word) => {
      const answer = await sendFourLetterWord(
        "127.0.0.1",
        remote.server.clientPort!,
        `${word}`.slice(0, 4),
        10_000,
      );
      socket.end(answer.replace(`"port":${remote.server.adminPort}`, `"port":${local.server.adminPort}`));
    }),
  );
  await once(tunnel.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void tunnel.close());
  const server = `127.0.0.1:${(tunnel.address() as AddressInfo).port}`;
  const { code, err } = await runMenagerie(["restore", directory, "--yes", "--server", server]);
  expect(await client.exists("/precious")).not.toBeNull();
  expect([code, err]).toEqual([1, expect.stringContaining("leads to another server")]);
});

test.each([
  ["a local program", 200, "1.1", ""],
  ["nginx with its defaults", 403, "1.0", ""],
  ["a proxy that names only the protocol", 403, "1.1", "X-Forwarded-Proto: https\r\n"],
  ["a proxy that names the client", 403, "1.1", "X-Forwarded-For: 192.0.2.1\r\n"],
  ["a web page", 403, "1.1", "Origin: http://localhost:3000\r\n"],
])("the backup request of %s gets status %i", async (_, status, version, header) => {
  const { server } = await startWithAdmin(TRUST);
  const socket = connect(server.adminPort!, "127.0.0.1");
  socket.write(
    `GET /commands/backup HTTP/${version}\r\nHost: 127.0.0.1\r\nAuthorization: ip\r\nConnection: close\r\n${header}\r\n`,
  );
  expect((await text(socket)).split(" ")[1]).toBe(`${status}`);
});

test.each([
  ["Accept", "*/*", true],
  ["X-Forwarded-Proto", "https", false],
  ["X-Forwarded-Host", "zk.example", false],
  ["X-Forwarded-For", "192.0.2.1", false],
  ["Forwarded", "for=192.0.2.1", false],
  ["X-Real-IP", "192.0.2.1", false],
  ["Via", "1.1 proxy", false],
])("a local write to the HTTP API with %s: %s is allowed: %s", async (name, value, isAllowed) => {
  const { http, client } = await startWithAdmin(TRUST);
  const response = await http("/v1/znodes/a", {
    method: "PUT",
    headers: { [name]: value },
    body: '{"data":""}',
  });
  expect(response.status).toBe(isAllowed ? 201 : 403);
  expect((await (await client()).exists("/a")) !== null).toBe(isAllowed);
});

test.each([
  ["a local browser", true, "1.1", "Origin: http://localhost:8080\r\n"],
  ["nginx with its defaults", false, "1.0", ""],
  ["a proxy that names only the host", false, "1.1", "X-Forwarded-Host: zk.example\r\n"],
  ["a page that a proxy has served", false, "1.1", "Origin: https://zk.example\r\n"],
])("editing without a password is allowed for %s: %s", async (_, isAllowed, version, header) => {
  await using server = await startWithDashboard();
  const socket = connect(server.port, "127.0.0.1");
  const body = '{"scheme":"none"}';
  socket.write(
    `POST /api/signIn HTTP/${version}\r\nHost: 127.0.0.1\r\n${TOKEN_HEADER}: -\r\nConnection: close\r\n${header}` +
      `Content-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
  );
  expect(await text(socket)).toContain(isAllowed ? '"token"' : "UNPROVEN");
});
