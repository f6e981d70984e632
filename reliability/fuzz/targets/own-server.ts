// A complete in-process server, with an in-memory disk and ephemeral loopback ports.
import { Agent, request } from "node:http";
import { connect as dial } from "node:net";
import { connect } from "../../../src/client/connect.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { MemoryDisk } from "../../../src/testing/memory-disk.ts";
import { DashboardCaller } from "../../../test/support/dashboard/api-caller.ts";
import { splitRecords, type Target } from "../target.ts";

const ENTRIES = {
  "DigestAuthenticationProvider.superDigest": "super:sWVTV77KIzMYgp2FGYs/9l1NFLo=",
  "4lw.commands.whitelist": "*",
  "history.admitAllClients": "true",
  dataDir: "/data",
  preAllocSize: "16",
  clientPort: "0",
  clientPortAddress: "127.0.0.1",
  "admin.enableServer": "true",
  "admin.serverAddress": "127.0.0.1",
  "admin.serverPort": "0",
  "admin.trustLocalCallers": "true",
  "admin.rateLimiterIntervalInMS": "0",
};

/** The server survives an internal error in a request, but a warning that matches this reveals it. */
const ENGINE_ERROR =
  /Cannot read prop|is not a function|is not iterable|Invalid time value|Maximum call stack/;

/** The server's endpoints. */
export interface Ports {
  /** Sends `bytes` to the client port and waits until the connection closes, or until `isDone` accepts the response. */
  exchange(bytes: Buffer, isDone?: (answer: Buffer) => boolean): Promise<void>;
  /** Sends the records method, path, Authorization and body to the AdminServer. */
  http(prefix: string, input: Buffer): Promise<void>;
  /** The same for a call of the dashboard, signed in as the super user. */
  dashboard(input: Buffer): Promise<void>;
}

function exchange(port: number, bytes: Buffer, isDone?: (answer: Buffer) => boolean): Promise<void> {
  return new Promise((resolve, reject) => {
    let answer = Buffer.alloc(0);
    const socket = dial(port, "127.0.0.1").on("close", () => resolve());
    socket.on("error", (error: NodeJS.ErrnoException) => error.code === "ECONNREFUSED" && reject(error));
    socket.on(
      "data",
      (chunk: Buffer) => isDone?.((answer = Buffer.concat([answer, chunk]))) && socket.destroy(),
    );
    socket.write(bytes);
    if (isDone === undefined) socket.end();
  });
}

/** Node.js parses HTTP itself, so the request is kept well-formed. */
function http(agent: Agent, port: number, prefix: string, input: Buffer, fixedHeaders = {}): Promise<void> {
  const [verb, target, login, body = Buffer.alloc(0)] = splitRecords(input);
  const method = ["POST", "PUT", "DELETE"].find((name) => verb!.includes(name)) ?? "GET";
  const path = prefix + (target?.toString("utf8", 0, 500) ?? "").replace(/[^!-~]+/g, encodeURIComponent);
  const authorization = login?.toString("latin1", 0, 500).replace(/[^ -~]/g, "");
  const headers = {
    ...fixedHeaders,
    ...(authorization ? { authorization } : {}),
    ...(body.length > 0 ? { "content-type": "application/json", "content-length": body.length } : {}),
  };
  return new Promise((resolve, reject) => {
    const sent = request({ host: "127.0.0.1", port, agent, method, path, headers }, (response) => {
      // 500 is the documented response to restoring a damaged snapshot.
      if (response.statusCode === 500 && !path.startsWith("/commands/rest"))
        reject(new Error(`status 500 for ${method} ${path}`));
      response.on("close", resolve).resume();
      if (response.headers["content-type"]?.includes("event-stream")) response.destroy();
    });
    sent.on("error", reject).end(body);
  });
}

/** A target whose inputs `send` delivers to a new server. An error in that server's log counts as a crash. */
export async function serverTarget(
  seeds: readonly Uint8Array[],
  send: (ports: Ports, input: Buffer) => Promise<void>,
): Promise<Target> {
  const errors: Error[] = [];
  const error = ({ err }: { err?: Error }, message: string) => errors.push(err ?? new Error(message));
  const warn = (fields: object, message: string) => ENGINE_ERROR.test(message) && error(fields, message);
  const log = { ...SILENT_LOG, warn, error, fatal: error };
  const server = await startServer(
    configFromEntries(ENTRIES, [], () => undefined),
    { disk: new MemoryDisk(), log },
  );
  await server.ready();
  const client = await connect(`127.0.0.1:${server.clientPort}`);
  for (const path of ["/a", "/a/b"]) await client.create(path, { data: "data" });
  await client.close();
  const agent = new Agent({ keepAlive: true });
  const operator = new DashboardCaller(server.adminPort!);
  let signedIn: Promise<unknown> | undefined;
  const ports: Ports = {
    async dashboard(input) {
      await (signedIn ??= operator.signIn({ user: "super", password: "fuzzer" }));
      await http(agent, server.adminPort!, "/api/", input, operator.headers);
    },
    exchange: (bytes, isDone) => exchange(server.clientPort!, bytes, isDone),
    http: (prefix, input) => http(agent, server.adminPort!, prefix, input),
  };
  return {
    seeds,
    async read(input) {
      await send(ports, input).catch((failure) => errors.push(failure));
      if (errors.length > 0) throw errors.splice(0)[0];
    },
    async close() {
      agent.destroy();
      await server.close();
    },
  };
}
