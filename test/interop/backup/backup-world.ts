import { execFile } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { freePort } from "../../support/free-port.ts";
import {
  type ServerKind,
  type ServerProcessOptions,
  startServerProcess,
} from "../../support/servers/server-process.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";
import { getCommand } from "../support/admin-answers.ts";

const PROGRAM = join(import.meta.dirname, "../../../dist/bin/menagerie.js");

/** Runs the built program with only this environment, and returns its output. Rejects unless it succeeds. */
export async function menagerie(args: readonly string[], env: Record<string, string> = {}): Promise<string> {
  return (await promisify(execFile)(process.execPath, [PROGRAM, ...args], { env })).stdout;
}

/** A directory that is removed after the test. */
export function scratch(): string {
  const directory = temporaryDirectory("backup");
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** A server process that is stopped after the test, and a client for it. */
export async function serve(kind: ServerKind, options: ServerProcessOptions) {
  const server = await startServerProcess(kind, options);
  onTestFinished(() => server.dispose());
  const zk = await connect(`127.0.0.1:${server.port}`);
  onTestFinished(() => zk.close({ session: "keep" }));
  return { port: server.port, zk };
}

/** Our server with an AdminServer, and the options that point to it. */
export async function serveWithAdmin() {
  const port = await freePort();
  const config = {
    "admin.enableServer": true,
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": port,
    "admin.admitAllCallers": true,
  };
  const { zk } = await serve("menagerie", { config });
  await until("the AdminServer answers", () => getCommand(port, "/ruok"), 60_000);
  return { zk, admin: ["--admin", `127.0.0.1:${port}`] };
}
