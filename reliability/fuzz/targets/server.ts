// Requests that only a complete server parses.
import { FOUR_LETTER_WORDS } from "../../../src/admin/four-letter-words/word-table.ts";
import { ADMIN_COMMANDS } from "../../../src/admin/http/command-table.ts";
import { FEED_OPCODE } from "../../../src/protocol/feed.ts";
import { FEED_XID } from "../../../src/protocol/feed-wire.ts";
import { HISTORY_OPCODE, HISTORY_XID, HistoryAction } from "../../../src/protocol/history-wire.ts";
import { buffer, int } from "../../../src/protocol/record.ts";
import { connectPayload, encode } from "../../../test/support/core/core-harness.ts";
import { joinRecords, type Target, texts } from "../target.ts";
import { serverTarget } from "./own-server.ts";
import { FEED_REQUESTS, HISTORY_REQUESTS } from "./recorded.ts";

/** Not one of the passwords that the tests check for leaks: inputs move it into paths, which error messages quote. */
const SUPER = "digest super:fuzzer";

function call(line: string, body?: object, login = ""): Buffer {
  return joinRecords(texts(...line.split(" "), login, body === undefined ? "" : JSON.stringify(body)));
}

/** The first bytes of a connection to the client port. */
export function fourLetterWords(): Promise<Target> {
  const seeds = texts(...Object.keys(FOUR_LETTER_WORDS).map((word) => `${word}\0\0\0\0\0\0\0\n`));
  return serverTarget(seeds, (ports, input) => ports.exchange(input));
}

/** Requests for the change feed on the client port, and history queries in their older form. */
export function feedRequests(): Promise<Target> {
  const frame = (body: Uint8Array) =>
    encode(buffer, Buffer.concat([encode(int, FEED_XID, int, FEED_OPCODE), body]));
  const replyXid = encode(int, FEED_XID);
  return serverTarget(FEED_REQUESTS, (ports, input) => {
    // A request that closes a feed has no reply, so one that has a reply follows it.
    const frames = (input[4] === 0 ? [input] : [input, FEED_REQUESTS[0]!]).map(frame);
    const bytes = Buffer.concat([encode(buffer, connectPayload({ timeoutMs: 1 })), ...frames]);
    return ports.exchange(bytes, (answer) => answer.includes(Buffer.from(replyXid)));
  });
}

/** History requests on the client port. */
export function historyRequests(): Promise<Target> {
  const frame = (body: Uint8Array) =>
    encode(buffer, Buffer.concat([encode(int, HISTORY_XID, int, HISTORY_OPCODE), body]));
  const replyXid = Buffer.from(encode(int, HISTORY_XID));
  return serverTarget(HISTORY_REQUESTS, (ports, input) => {
    // A request that closes a query has no reply, so one that has a reply follows it.
    const frames = (input[7] === HistoryAction.close ? [input, HISTORY_REQUESTS[0]!] : [input]).map(frame);
    const bytes = Buffer.concat([encode(buffer, connectPayload({ timeoutMs: 1 })), ...frames]);
    return ports.exchange(bytes, (answer) => answer.includes(replyXid));
  });
}

/** The commands of the AdminServer. */
export function adminRequests(): Promise<Target> {
  const seeds = [
    ...Object.keys(ADMIN_COMMANDS).map((name) =>
      call(`GET ${name}?path=/a&limit=5&traceMask=306&from=0x1`, undefined, SUPER),
    ),
    call("POST shed_connections", { percentage: 10 }, SUPER),
    call("POST restore", {}, SUPER),
    call("GET snapshot?streaming=false", undefined, "ip"),
  ];
  return serverTarget(seeds, (ports, input) => ports.http("/commands/", input));
}

/** The paths, queries and bodies of /v1. */
export function apiRequests(): Promise<Target> {
  const operations = [
    { op: "create", path: "/m", data: "x" },
    { op: "set", path: "/m", data: "y", version: 0 },
    { op: "check", path: "/m", version: 1 },
    { op: "delete", path: "/m" },
  ];
  const seeds = [
    call("PUT znodes/a/c", { data: "eA==", encoding: "base64", parents: true }),
    call("PUT znodes/a?version=-1", { data: "1" }, SUPER),
    call("POST znodes/s", {
      data: "x",
      acl: "world:anyone:cdrwa,ip:10.0.0.0/8:r",
      mode: "persistent-sequential",
    }),
    call("GET znodes/a?children&sync", undefined, "Basic Ym9iOnB3"),
    call("DELETE znodes/a/c?version=0"),
    call("POST multi", { operations }),
    call("POST leases", { ttlMs: 4000 }),
    call(`PUT leases/0x1000000000001-${"ab".repeat(16)}-4000`),
    call("GET watch?path=/a&from=0x2&recursive"),
    call("GET history/changes?path=/a&from=2026-01-02T03:04:05Z&to=0x3&last=5"),
  ];
  return serverTarget(seeds, (ports, input) => ports.http("/v1/", input));
}

/** The calls of the dashboard's pages, by an operator who has signed in. */
export function dashboardCalls(): Promise<Target> {
  const acl = ["world:anyone:cdrwa"];
  const seen = { path: "/a/b", czxid: "0x3", version: 0 };
  const bodies = {
    znode: { path: "/a" },
    children: { path: "/a" },
    export: { path: "/a" },
    read: { paths: ["/a", "/a/b"] },
    stats: { paths: ["/a"] },
    metrics: { after: 0 },
    sessions: { filter: "0x" },
    session: { id: "0x1" },
    addresses: { ids: ["0x1"] },
    changes: { after: 1, path: "/a" },
    history: { path: "/a", to: "now" },
    past: { path: "/a", at: "0x3", after: "0x2" },
    search: { text: "data", scope: "data" },
    create: { path: "/a/c", data: "eA==", acl, mode: "container" },
    set: { ...seen, data: "eA==" },
    setAcl: { ...seen, acl },
    delete: { ...seen, scope: "subtree" },
    setQuota: { path: "/a", count: 5, byteHardLimit: 1000 },
    import: { znodes: [{ path: "/i", data: "x", acl }], existing: "overwrite", run: "write" },
  };
  const seeds = Object.entries(bodies).map(([name, body]) => call(`POST ${name}`, body));
  return serverTarget(seeds, (ports, input) => ports.dashboard(input));
}
