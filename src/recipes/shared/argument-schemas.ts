import { integer, isBytes, mustBe, oneOf, Schema, typed } from "../../base/arguments/index.ts";
import type { Client } from "../../client/index.ts";
import { type Data, znodePath } from "../../protocol/argument-schemas.ts";
import { validatePath } from "../../protocol/path.ts";

/**
 * Accepts any ordinary object: tests pass stubs, and a program may load two copies of the package. It still
 * rejects the usual mistakes, a connect string and a promise that was not awaited.
 */
export const aClient: Schema<Client> = typed(
  "a client returned by connect",
  (value) =>
    Object.prototype.toString.call(value) === "[object Object]" ||
    typeof (value as Partial<Client> | null | undefined)?.createAll === "function",
);

const NAME = 'a znode\'s name, without "/"';

/** Validates a string that is used as the name of a znode. */
export const znodeName: Schema<string> = new Schema(NAME, (value) => {
  if (typeof value !== "string") return mustBe(NAME, value);
  const reason =
    value === "" ? "it is empty" : value.includes("/") ? 'it has a "/"' : validatePath(`/${value}`);
  return reason === undefined
    ? undefined
    : { at: "", problem: `must be ${NAME}, not ${JSON.stringify(value)}: ${reason}` };
});

/** The naming scheme for a recipe's znodes: Curator's `_c_<uuid>-<marker><seq>` or kazoo's `<32 hex><marker><seq>`. */
export type Layout = "curator" | "kazoo";

export const layout: Schema<Layout, "defaulted"> = oneOf("curator", "kazoo").default("curator");

/** Validates a positive integer. */
export const count: Schema<number> = integer({ from: 1 });

export const bigint: Schema<bigint> = typed("a bigint such as 1n", (value) => typeof value === "bigint");

export const number: Schema<number> = typed("a number", Number.isFinite);

/**
 * Validates the client and path arguments that every recipe takes. `call` names the recipe in error messages.
 * @throws MisuseError if either is invalid
 */
export function checkClientAndPath(call: string, client: unknown, path: unknown): void {
  aClient.check(client, call, "client");
  znodePath.check(path, call, "path");
}

/** Copies binary data that is needed later, because the caller may modify or transfer its buffer in the meantime. */
export function ownData<D extends Data>(data: D): D {
  return (isBytes(data) ? new Uint8Array(data) : data) as D;
}
