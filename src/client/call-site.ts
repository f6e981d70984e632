import { OpCode, opName } from "../protocol/opcode.ts";
import { ZooKeeperError } from "./errors.ts";

/** The client's methods that are not named after their operation. */
const METHODS: Readonly<Record<number, string>> = {
  [OpCode.create]: "create",
  [OpCode.create2]: "create",
  [OpCode.createContainer]: "create",
  [OpCode.createTTL]: "create",
  [OpCode.getData]: "get",
  [OpCode.addWatch]: "watch",
  [OpCode.auth]: "addAuth",
  [OpCode.getEphemerals]: "ephemerals",
};

export function methodOf(op: number): string {
  return METHODS[op] ?? opName(op) ?? String(op);
}

/**
 * Names the application's call in an error's message, and replaces its stack. In a promise callback, V8 appends the
 * async functions that await the result, so the new stack leads to the caller at no cost to calls that succeed.
 */
export function attributeError(error: unknown, method: string, path: string | undefined): void {
  if (!(error instanceof ZooKeeperError)) return;
  error.nameCall(method, path);
  Error.captureStackTrace(error, attributeError);
}

/** Attributes a failure in any step of `work`, a call that consists of several requests, to that call. */
export async function asCall<T>(method: string, path: string, work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    attributeError(error, method, path);
    throw error;
  }
}
