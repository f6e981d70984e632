import { it } from "vitest";
import type { ConnectOptions } from "../../../src/client/index.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { runScript } from "./actor.ts";
import { TappedServer } from "./contract/tapped-server.ts";

export type Process = ReturnType<TappedServer["connect"]>;

/** Declares a test of two processes on virtual time. `options` are those of the first one's client. */
export function scenario(
  name: string,
  script: (a: Process, b: Process) => Promise<unknown>,
  options?: ConnectOptions,
): void {
  it(name, async () => {
    const server = new TappedServer();
    await runScript(server.clock, 400_000, script(server.connect("a", options), server.connect("b")));
  });
}

export const DELETE: number[] = [OpCode.delete];
export const SET: number[] = [OpCode.setData];
/** The write of a counter, a lease or an update. */
export const UPDATE: number[] = [OpCode.multi];
export const CREATE: number[] = [OpCode.create, OpCode.create2, OpCode.createContainer];

export function faultAt(
  a: Process,
  ops: number[],
  fault: "loseRequest" | "loseReply" | "stall",
  ms: number,
): void {
  a.route.onRequest = (frame) => {
    if (!ops.includes(frame.readInt32BE(4))) return undefined;
    a.route.onRequest = undefined;
    if (fault === "stall") return void (a.route.stalledUntilMs = a.nowMs + ms);
    a.route.offlineUntilMs = a.nowMs + ms;
    return fault;
  };
}

export async function offline(a: Process, ms: number): Promise<void> {
  a.route.offlineUntilMs = a.nowMs + ms;
  a.route.cut();
  await a.zk.when("suspended");
}

/** Resolves with "ok", or with the name and the outcome of the error. */
export function resultOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => "ok",
    ({ name, outcome }) => `${name} ${outcome}`,
  );
}

/** Like {@link resultOf}, but resolves with "pending" after `ms`. */
export function within({ sleep }: Process, ms: number, call: Promise<unknown>): Promise<string> {
  return Promise.race([resultOf(call), sleep(ms).then(() => "pending")]);
}
