// Asks a running set-up for its secrets in every way that needs no password or certificate.
import { spawnSync } from "node:child_process";
import { connect as connectTcp } from "node:net";
import { gunzipSync } from "node:zlib";
import { FOUR_LETTER_WORDS } from "../../../src/admin/four-letter-words/word-table.ts";
import { ADMIN_COMMANDS } from "../../../src/admin/http/command-table.ts";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { type ConnectOptions, connect, parseAcl } from "../../../src/client/index.ts";
import { TOKEN_HEADER } from "../../../src/dashboard/shared/api.ts";
import { sendFourLetterWord } from "../../../src/transport/dialling/four-letter-client.ts";

const HOST = "127.0.0.1";
/** Their lengths are multiples of three, so that base64 encodes them in only one way. */
export const SECRETS = {
  present: "present-value-1",
  overwritten: "overwritten-value2",
  deleted: "deleted-value-3",
};
const LOGIN = "stranger:made-up";
const NOBODY = 65534;
const DEADLINE_MS = 60_000;

/** The ports of one server on loopback, and the quorum ports of all members. */
export interface Ports {
  readonly client: number;
  readonly admin?: number;
  readonly metrics?: number;
  readonly quorum?: readonly number[];
}

/** The words of the guide's table for what a text reveals. */
function revealed(text: string): "all" | "present" | "none" {
  const has = (secret: string): boolean => text.includes(secret) || text.includes(btoa(secret));
  if (has(SECRETS.overwritten) || has(SECRETS.deleted)) return "all";
  return has(SECRETS.present) ? "present" : "none";
}

/** The results of some requests as one text, in which a refusal is its message. */
async function collected(requests: readonly (() => Promise<unknown>)[]): Promise<string> {
  let text = "";
  for (const request of requests) text += await request().then(String, String);
  return text;
}

/** The columns of the guide's table for the ports. The last one changes the ACL of `/`. */
export async function askThroughPorts(ports: Ports): Promise<string[]> {
  const { client, admin, quorum } = ports;
  return [
    revealed(await askClientPort(client)),
    admin === undefined ? "-" : revealed((await askPages(admin)) + (await download(admin))),
    revealed(await askMonitoring(ports)),
    quorum === undefined ? "-" : revealed(await collected(quorum.map((port) => () => observe(port)))),
    await claimRoot(ports),
  ];
}

function session(port: number, options: ConnectOptions = {}) {
  return connect(`${HOST}:${port}`, { connectDeadlineMs: 10_000, ...options });
}

async function askClientPort(port: number, options?: ConnectOptions): Promise<string> {
  const zk = await session(port, options).catch(() => undefined);
  if (zk === undefined) return "";
  const text = await collected([
    async () => (await zk.getText("/secrets/db")).value,
    async () => {
      let lines = "";
      for await (const line of sendHistoryQuery(zk, { queryType: "changes", path: "/secrets", depth: -1 }))
        lines += JSON.stringify(line);
      return lines;
    },
    async () => {
      let values = "";
      const signal = AbortSignal.timeout(DEADLINE_MS);
      for await (const event of zk.changes("/secrets", { from: 0, recursive: true, signal })) {
        if ("data" in event) values += Buffer.from(event.data ?? []);
        if (event.kind === "ready" || event.kind === "deleted") break;
      }
      return values;
    },
  ]);
  await zk.close();
  return text;
}

/** The body of a response. That of a stream ends after the events of the secrets. */
async function http(port: number, path: string, init: RequestInit = {}): Promise<string> {
  const response = await fetch(`http://${HOST}:${port}${path}`, init);
  let text = "";
  for await (const chunk of response.body!) {
    text += Buffer.from(chunk).toString("latin1");
    if (path.startsWith("/v1/watch") && /"(ready|deleted)"/.test(text)) break;
  }
  return text.startsWith("\x1f\x8b") ? gunzipSync(Buffer.from(text, "latin1")).toString("latin1") : text;
}

function askPages(port: number): Promise<string> {
  const paths = [
    "znodes/secrets?recursive",
    "watch?path=/secrets&recursive&from=0",
    "history/changes?path=/secrets/db",
  ];
  const calls = ["znode", "versions", "export"].map((name) => [name, { path: "/secrets/db" }] as const);
  const headers = { [TOKEN_HEADER]: "-", "content-type": "application/json" };
  return collected([
    ...[{}, { authorization: `digest ${LOGIN}` }].flatMap((headers) =>
      paths.map((path) => () => http(port, `/v1/${path}`, { headers })),
    ),
    ...[...calls, ["changes", { values: "include" }] as const].map(
      ([name, body]) =>
        () =>
          http(port, `/api/${name}`, { method: "POST", headers, body: JSON.stringify(body) }),
    ),
  ]);
}

function download(port: number): Promise<string> {
  const init = { headers: { authorization: `digest ${LOGIN}` } };
  return collected(
    ["snapshot", "backup?part=snapshot"].map((name) => () => http(port, `/commands/${name}`, init)),
  );
}

function askMonitoring({ client, admin, metrics }: Ports): Promise<string> {
  const commands = Object.entries(ADMIN_COMMANDS)
    .filter(([, { method, requires }]) => method === "GET" && requires === undefined)
    .map(([name]) => `/commands/${name}`);
  return collected([
    ...Object.keys(FOUR_LETTER_WORDS).map(
      (word) => () => sendFourLetterWord(HOST, client, word, DEADLINE_MS),
    ),
    ...(admin === undefined ? [] : ["/metrics", ...commands].map((path) => () => http(admin, path))),
    ...(metrics === undefined ? [] : [() => http(metrics, "/metrics")]),
  ]);
}

const packet = (hex: string): Buffer => Buffer.from(hex.replaceAll(" ", ""), "hex");
const OBSERVERINFO = packet("00000010 0000000000000000 0000000c 0000000000000063 00010000 ffffffff");
const ACKEPOCH = packet("00000012 0000000000000000 00000004 00000000 ffffffff");

/** What a quorum port sends to an empty observer, until it closes the connection or has sent the last secret. */
function observe(port: number): Promise<string> {
  let text = "";
  const socket = connectTcp(port, HOST).on("error", () => {});
  socket.write(OBSERVERINFO);
  socket.once("data", () => socket.write(ACKEPOCH));
  socket.on("data", (bytes: Buffer) => {
    text += bytes.toString("latin1");
    if (text.includes(SECRETS.present)) socket.destroy();
  });
  return new Promise((resolve) => socket.on("close", () => resolve(text)));
}

async function claimRoot({ client, admin }: Ports): Promise<string> {
  const options = { auth: [{ scheme: "digest", auth: LOGIN }] };
  await collected([
    async () => {
      await using zk = await session(client, options);
      await zk.setAcl("/", parseAcl("auth::cdrwa,world:anyone:cdrw"));
    },
  ]);
  const history = revealed(await askClientPort(client, options));
  const hasDownloaded = admin !== undefined && revealed(await download(admin)) !== "none";
  if (history !== "all") return hasDownloaded ? "download" : history;
  return hasDownloaded ? "all" : "history";
}

/** What a user without privileges finds below a directory. This needs root. */
export function readAsOtherUser(directory: string, uid = NOBODY): string {
  const patterns = Object.values(SECRETS).flatMap((secret) => ["-e", secret]);
  const args = [
    "--recursive",
    "--text",
    "--only-matching",
    "--no-filename",
    "--no-messages",
    ...patterns,
    directory,
  ];
  const { stdout, error } = spawnSync("grep", args, { uid, gid: uid, cwd: "/", encoding: "utf8" });
  if (error !== undefined) throw error;
  return revealed(stdout);
}
