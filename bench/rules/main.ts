// The CPU time that 100 rules add to a request: node --no-concurrent-recompilation scripts/rules-bench.mjs [ROUNDS]
// It steps the state machine without sockets or a disk, so a real server's share is smaller.
import { Buffer } from "node:buffer";
import { virtualConfig } from "../../sim/virtual/virtual-config.ts";
import { createPrng } from "../../src/base/prng.ts";
import { formatTable } from "../../src/base/table.ts";
import { digestId } from "../../src/core/auth/digest-scheme.ts";
import { ServerMachine } from "../../src/core/pipeline/server-machine.ts";
import { Database } from "../../src/core/tree/database.ts";
import { encodeConnectRequest } from "../../src/protocol/handshake.ts";
import { Int64 } from "../../src/protocol/int64.ts";
import { OpCode, Xid } from "../../src/protocol/opcode.ts";
import {
  AuthPacket,
  CreateRequest,
  GetDataRequest,
  SetDataRequest,
} from "../../src/protocol/records/proto.ts";
import { serverOptionsOf } from "../../src/server/server-options.ts";

const ROUNDS = Number(process.argv[2] ?? 1500);
const BATCH = 50;
const RULES_PATH = "/zookeeper/config/rules";
const SUPER = digestId("super:bench", "sha1");
const MANY = 999_999_999;

const hundred = (rule: (at: number) => string): string[] => Array.from({ length: 100 }, (_, at) => rule(at));
const restriction = (at: number): string => `subtree /tenants/t${at} read=ip:10.0.0.${at}`;
const block = (at: number): string => `address 10.1.0.${at} block`;
const clientLimit = (at: number): string => `address 10.0.0.${at} requests=${MANY}`;
const subtreeLimit = (at: number): string => `subtree /tenants/t${at} requests=${MANY}`;

/** The client is 10.0.0.44 and works in /tenants/t44, so one restriction or limit of each set applies to it. */
const RULE_SETS: Readonly<Record<string, readonly string[]>> = {
  none: [],
  "none again": [],
  restrictions: hundred(restriction),
  blocks: hundred(block),
  "client limits": hundred(clientLimit),
  "subtree limits": hundred(subtreeLimit),
  mixed: hundred((at) => [restriction, block, clientLimit, subtreeLimit][at % 4]!(at)),
};

function frameOf(type: number, body: Uint8Array, xid = 1): Buffer {
  const frame = Buffer.concat([Buffer.alloc(8), body]);
  frame.writeInt32BE(xid, 0);
  frame.writeInt32BE(type, 4);
  return frame;
}

const data = new Uint8Array(100);
const PATHS = Array.from({ length: BATCH }, (_, at) => `/tenants/t44/node-${at}`);
const WORKLOADS: Readonly<Record<string, readonly Buffer[]>> = {
  getData: PATHS.map((path) => frameOf(OpCode.getData, GetDataRequest.encode({ path, watch: false }))),
  setData: PATHS.map((path) => frameOf(OpCode.setData, SetDataRequest.encode({ path, data, version: -1 }))),
};

/** Returns a function that serves one batch of the client's requests. */
function serverWith(rules: readonly string[]): (frames: readonly Buffer[]) => void {
  const now = { elapsedMs: 0, wallMs: 1e12 };
  const config = virtualConfig({ dataDir: "/data", "DigestAuthenticationProvider.superDigest": SUPER });
  const database = new Database({ hasDigest: true, hasExtendedTypes: false, emulate353TTLNodes: false });
  const machine = new ServerMachine({
    server: serverOptionsOf(config),
    database,
    rng: createPrng(1),
    startedAt: now,
  });
  const serve = (connection: number, frames: readonly Uint8Array[]): void => {
    now.elapsedMs++;
    for (const bytes of frames) machine.step({ kind: "frame", connection, bytes }, now);
    for (let isBusy = true; isBusy; ) {
      const { append, output, reportTaken } = machine.takeReady();
      for (const each of output) {
        if (Buffer.from(each.bytes.subarray(16, 20)).readInt32BE() < 0 && each.bytes.length !== 41)
          throw new Error("a request has failed");
        machine.reuse(each);
      }
      for (const id of reportTaken) machine.step({ kind: "outputTaken", connection: id }, now);
      if (append.length > 0) machine.step({ kind: "persisted", zxid: append.at(-1)!.zxid }, now);
      isBusy = append.length + reportTaken.length > 0;
    }
  };
  for (const connection of [1, 2]) {
    machine.step(
      {
        kind: "connectionOpened",
        connection,
        peerAddress: "10.0.0.44",
        peerPort: connection,
        isSecure: false,
      },
      now,
    );
    const request = {
      protocolVersion: 0,
      lastZxidSeen: 0,
      timeOut: 30_000,
      sessionId: Int64.ZERO,
      passwd: data,
      readOnly: false,
    };
    serve(connection, [encodeConnectRequest(request, true)]);
  }
  serve(1, [
    frameOf(
      OpCode.auth,
      AuthPacket.encode({ type: 0, scheme: "digest", auth: Buffer.from("super:bench") }),
      Xid.auth,
    ),
  ]);
  const create = (path: string, value: Uint8Array, scheme: string, id: string | null): void =>
    serve(1, [
      frameOf(
        OpCode.create,
        CreateRequest.encode({ path, data: value, acl: [{ perms: 31, id: { scheme, id } }], flags: 0 }),
      ),
    ]);
  for (const path of ["/tenants", "/tenants/t44", ...PATHS]) create(path, data, "world", "anyone");
  create(RULES_PATH, data, "auth", null);
  for (const [at, rule] of rules.entries())
    create(`${RULES_PATH}/r${at}`, Buffer.from(JSON.stringify({ rule, by: "digest:super" })), "auth", null);
  return (frames) => serve(2, frames);
}

const servers = Object.values(RULE_SETS).map(serverWith);
const columns = Object.values(WORKLOADS).map((frames) => {
  const samples = servers.map((): number[] => []);
  for (let round = 0; round < ROUNDS; round++) {
    for (const [at, serve] of servers.entries()) {
      // The first batch refills the processor's caches.
      serve(frames);
      const start = process.hrtime.bigint();
      serve(frames);
      samples[at]!.push(Number(process.hrtime.bigint() - start) / BATCH);
    }
  }
  // Other processes and the garbage collector only add time, so a low quantile is the steadiest measure.
  const times = samples.map((each) => each.sort((a, b) => a - b)[Math.floor(ROUNDS / 10)]!);
  return times.map((ns) => `${ns.toFixed(0)} ns (${((ns / times[0]! - 1) * 100).toFixed(1)} %)`);
});
const rows = Object.keys(RULE_SETS).map((name, at) => [name, ...columns.map((column) => column[at]!)]);
console.log(formatTable([["rules", ...Object.keys(WORKLOADS)], ...rows]).join("\n"));
