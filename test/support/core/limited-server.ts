import { parseLimitRules } from "../../../src/core/pipeline/fairness/limit-rules.ts";
import { OpCode, Xid } from "../../../src/protocol/opcode.ts";
import { DeleteRequest, GetDataRequest, SetDataRequest } from "../../../src/protocol/records/proto.ts";
import { zk } from "./core-client.ts";
import { CoreHarness, type HarnessClient } from "./core-harness.ts";

export const TIMEOUT_MS = 30_000;
export const WAIT_MAX_MS = TIMEOUT_MS / 6;
export const EPHEMERAL = { flags: 1 };

/** A server with these `clientLimits`, and 10 kB in each of /app and /apple. `limit` replaces the rules. */
export function limitedServer(rules: string) {
  const harness = new CoreHarness();
  const setup = harness.connect(TIMEOUT_MS, { peerAddress: "192.0.2.200" });
  for (const path of ["/app", "/apple"]) zk.create(setup, path, { data: new Uint8Array(10_000) });
  const limit = (text: string) => {
    harness.machine.stats.limitRules = parseLimitRules(text);
  };
  limit(rules);
  const from = (peerAddress = "192.0.2.1") => harness.connect(TIMEOUT_MS, { peerAddress });
  return { harness, setup, from, limit };
}

export function read(client: HarnessClient, path: string, count = 1, watch = false): void {
  for (let i = 0; i < count; i++) client.request(OpCode.getData, GetDataRequest.encode({ path, watch }));
}
export const watch = (client: HarnessClient, path: string) =>
  client.request(OpCode.exists, GetDataRequest.encode({ path, watch: true }));
export const createEphemeral = (client: HarnessClient, path: string) =>
  client.request(OpCode.create, zk.createBody(path, EPHEMERAL));
export const remove = (client: HarnessClient, path: string, version = -1) =>
  client.request(OpCode.delete, DeleteRequest.encode({ path, version }));
export const ping = (client: HarnessClient) => client.request(OpCode.ping, undefined, Xid.ping);
export const errors = (client: HarnessClient) =>
  Array.from({ length: client.frames.length }, () => client.reply().err);

/** Sends a request several times, and returns how many are answered at once. */
export function answered(client: HarnessClient, count: number, type: number, body?: Uint8Array): number {
  client.flush();
  for (let at = 0; at < count; at++) client.request(type, body);
  return client.frames.length;
}
export const about = (path: string, watch = false) => GetDataRequest.encode({ path, watch });
export const reads = (client: HarnessClient, count: number, path = "/app") =>
  answered(client, count, OpCode.getData, about(path));
/** Sets a watch, and returns whether that is answered at once. */
export function watches(client: HarnessClient, path: string): boolean {
  const count = answered(client, 1, OpCode.exists, about(path, true));
  client.flush();
  return count === 1;
}
export const setData = SetDataRequest.encode({ path: "/", data: null, version: -1 });

export const lookups = (client: HarnessClient, count: number, path = "/", watch = false) =>
  answered(client, count, OpCode.exists, about(path, watch));
