import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { memberAt } from "../../../src/monitor/remote-member.ts";

test.each([
  ['{"server_id": 2}', true],
  ['{"server_id": 3}', false],
  ["not found", false],
])("an assumed AdminServer of server 2 that answers %s gets the password: %s", async (answer, isSent) => {
  const logins: unknown[] = [];
  const server = createServer(({ headers }, response) => {
    logins.push(headers.authorization);
    response.setHeader("connection", "close").end(answer);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const member = memberAt(
    { host: "127.0.0.1", port, adminUrl: `http://127.0.0.1:${port}/commands`, expectedId: 2 },
    { auth: [{ scheme: "digest", auth: "admin:s3cr3t" }] },
  );
  const hasSucceeded = await member.command("dump").then(Boolean, () => false);
  expect([hasSucceeded, logins.some(Boolean)]).toEqual([isSent, isSent]);
});
