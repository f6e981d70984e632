import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, test } from "vitest";
import { CommandConnection, type OpenClient } from "../../../../src/cli/session/connection.ts";
import { ShellConnection } from "../../../../src/cli/shell/session/shell-connection.ts";
import { connectLazily } from "../../../../src/client/connect.ts";
import { until } from "../../../support/until.ts";

type Warn = (text: string) => void;

const open: OpenClient = (servers, log) => connectLazily(servers, { log, connectDeadlineMs: 2000 });

test.each([
  [
    "a command",
    (address: string, warn: Warn) => new CommandConnection(address, open, warn),
    "be read-only, ",
  ],
  [
    "the shell",
    (address: string, warn: Warn) => new ShellConnection(address, open, () => {}, warn),
    "with -r",
  ],
])("the warning of an outage gives the advice for %s", async (_, connectTo, advice) => {
  await using server = createServer((socket) =>
    socket.on("error", () => {}).once("data", () => socket.end()),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const warnings: string[] = [];
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const connection = connectTo(address, (text) => warnings.push(text));
  await until("it warns", () => warnings.length > 0, 30_000).finally(() => connection.close());
  expect(warnings[0]).toContain(advice);
  expect(warnings[0]).not.toContain("readOnly");
});
