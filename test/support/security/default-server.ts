// A server with the default access to earlier values. The other harnesses admit everybody.
import { onTestFinished } from "vitest";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { type Client, type ConnectOptions, connect, parseAcl } from "../../../src/client/index.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import type { HistoryQuery } from "../../../src/protocol/history.ts";
import { nodeClock } from "../../../src/server/node-ports.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { MemoryDisk } from "../../../src/testing/memory-disk.ts";
import { runMenagerie } from "../cli/run-menagerie.ts";
import { DashboardCaller } from "../dashboard/api-caller.ts";

export const SESSION_TIMEOUT_MAX_MS = 600_000;
export const login = (auth: string): ConnectOptions => ({ auth: [{ scheme: "digest", auth }] });

export const OPEN_ROOT = "auth::cdrwa,world:anyone:cdrwa";

/** A server whose administrator is `root:pw`. With {@link OPEN_ROOT}, any client can make itself another. */
export async function start(entries: Record<string, string> = {}, rootAcl = "auth::cdrwa,world:anyone:cdrw") {
  let aheadMs = 0;
  const now = () => ({ ...nodeClock.now(), wallMs: nodeClock.now().wallMs + aheadMs });
  const config = configFromEntries({
    dataDir: "/data",
    preAllocSize: "16",
    clientPort: "0",
    clientPortAddress: "127.0.0.1",
    maxSessionTimeout: String(SESSION_TIMEOUT_MAX_MS),
    "admin.enableServer": "true",
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": "0",
    ...entries,
  });
  const server = await startServer(config, { disk: new MemoryDisk(), log: SILENT_LOG, clock: { now } });
  onTestFinished(() => server.close());
  await server.ready();
  const address = `127.0.0.1:${server.clientPort}`;
  const client = async (options?: ConnectOptions) => {
    const zk = await connect(address, options);
    onTestFinished(() => zk.close());
    return zk;
  };
  const root = await client(login("root:pw"));
  await root.setAcl("/", parseAcl(rootAcl));
  return {
    root,
    address,
    client,
    run: (line: string) => runMenagerie([...line.split(" "), "--server", address]),
    page: (headers?: Record<string, string>) => new DashboardCaller(server.adminPort!, headers),
    http: (path: string, init?: RequestInit) => fetch(`http://127.0.0.1:${server.adminPort}${path}`, init),
    advanceClock: (ms: number) => void (aheadMs += ms),
  };
}

export async function storeAndRemove(zk: Client, path: string): Promise<void> {
  await zk.create(path, { data: "s3cr3t", parents: true });
  await zk.set(path, "replaced");
  await zk.delete(path);
}

/** The lines of a query as text, or the code of its error. */
export async function historyOf(zk: Client, query: HistoryQuery): Promise<string> {
  let text = "";
  try {
    for await (const line of sendHistoryQuery(zk, query)) text += JSON.stringify(line);
  } catch (error) {
    return (error as { code: string }).code;
  }
  return text;
}

export async function firstEvent(zk: Client, path: string) {
  for await (const event of zk.changes(path, { from: 0 })) return event;
  return undefined;
}
