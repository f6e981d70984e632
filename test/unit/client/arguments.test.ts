import { beforeEach, describe, expect, it } from "vitest";
import { Client } from "../../../src/client/client.ts";
import {
  connectLazily,
  formatAcl,
  formatAddress,
  formatPerms,
  Int64,
  MisuseError,
  OPEN_ACL,
  op,
  parseAcl,
  parseConnectString,
  parsePerms,
  type Zxid,
  zxidToHex,
} from "../../../src/client/index.ts";
import { resolveOptions } from "../../../src/client/options.ts";
import { SessionMethods } from "../../../src/client/session-methods.ts";
import { ZnodeMethods } from "../../../src/client/znode-methods.ts";
import { ManualPorts } from "../../support/core/manual-ports.ts";

/** A buffer that has been transferred to another thread. */
function detached(): Uint8Array {
  const bytes = new Uint8Array([1, 2, 3]);
  structuredClone(bytes, { transfer: [bytes.buffer] });
  return bytes;
}

/** A sample of every JavaScript type, and of some that programs confuse. */
const VALUES = {
  undefined: undefined,
  null: null,
  true: true,
  number: 42,
  NaN: Number.NaN,
  negative: -7.5,
  bigint: 10n,
  symbol: Symbol("s"),
  text: "text",
  empty: "",
  object: { nonsense: 1 },
  bare: Object.create(null) as object,
  array: ["text"],
  bytes: Buffer.from("bytes"),
  words: new Uint16Array(2),
  detached: detached(),
  halved: "😀".slice(1),
  function: () => {},
  date: new Date(0),
  promise: Promise.resolve("text"),
} as const;
type Sample = keyof typeof VALUES;

/** The values that an argument accepts, and a valid one to use while the other arguments are tested. */
interface Argument {
  readonly name: string;
  readonly right: unknown;
  readonly takes: readonly Sample[];
  /** For an options object: the values that each option accepts. */
  readonly fields?: Readonly<Record<string, readonly Sample[]>>;
}

const argument = (name: string, right: unknown, ...takes: Sample[]): Argument => ({ name, right, takes });
const PATH = argument("path", "/a");
const KIND = argument("kind", "any", "undefined");
const CALL = { signal: ["undefined"], deadlineMs: ["undefined", "number"] } as const;
const DATA = ["undefined", "null", "text", "empty", "bytes"] as const;
const VERSION = ["undefined", "number"] as const;
const CREATE = {
  ...CALL,
  data: DATA,
  mode: ["undefined"],
  acl: ["undefined"],
  protection: ["undefined"],
} as const;

function optionsOf(fields: Argument["fields"] = CALL, right: unknown = {}): Argument {
  const takes: Sample[] = ["undefined", "null", "bare"];
  return { name: "options", right, takes, fields };
}

const READ = { ...CALL, linearizable: ["undefined", "true"] } as const;
const WATCHABLE = optionsOf({ ...READ, watch: ["undefined", "function"] });
const VERSIONED = optionsOf({ ...CALL, version: VERSION });
const UPDATE = argument("update", () => "", "function");
const NOT_JSON = ["undefined", "bigint", "symbol", "function"];
const JSON_VALUE = argument(
  "value",
  1,
  ...(Object.keys(VALUES) as Sample[]).filter((name) => !NOT_JSON.includes(name)),
);
const PUT = optionsOf({ ...CALL, mode: ["undefined"], acl: ["undefined"], parents: ["undefined", "true"] });
const PAGED = optionsOf({ ...CALL, pageSize: VERSION, cursor: ["undefined"] });
const LIST = ["undefined", "text", "empty", "array"] as const;

const CALLS: Readonly<Record<string, readonly Argument[]>> = {
  on: [argument("event", "state"), argument("listener", () => {}, "function")],
  when: [argument("state", "connected"), optionsOf()],
  create: [PATH, optionsOf({ ...CREATE, ttlMs: ["undefined"] })],
  createAll: [PATH, optionsOf({ ...CREATE, ttlMs: ["undefined"] })],
  ensurePath: [PATH, optionsOf({ ...CALL, acl: ["undefined"] })],
  put: [PATH, argument("data", "", ...DATA), PUT],
  putJson: [PATH, JSON_VALUE, PUT],
  namespace: [PATH],
  delete: [PATH, VERSIONED],
  createIfAbsent: [PATH, optionsOf({ ...CALL, data: DATA, mode: ["undefined"], acl: ["undefined"] })],
  deleteAll: [PATH, optionsOf({ ...CALL, onProgress: ["undefined", "function"] })],
  childrenPage: [PATH, PAGED],
  childrenPages: [PATH, PAGED],
  childrenWithData: [PATH, optionsOf()],
  getMany: [argument("paths", ["/a"]), optionsOf()],
  exists: [PATH, WATCHABLE],
  get: [PATH, WATCHABLE],
  set: [PATH, argument("data", "", "null", "text", "empty", "bytes"), VERSIONED],
  children: [PATH, WATCHABLE],
  getText: [PATH, WATCHABLE],
  getJson: [PATH, optionsOf({ ...WATCHABLE.fields, schema: ["undefined"] })],
  setJson: [PATH, JSON_VALUE, VERSIONED],
  createJson: [PATH, JSON_VALUE, optionsOf({ ...CREATE, ttlMs: ["undefined"] })],
  updateText: [
    PATH,
    UPDATE,
    optionsOf({ ...CALL, attemptsMax: VERSION, initial: ["undefined", "text", "empty"] }),
  ],
  updateJson: [PATH, UPDATE, optionsOf({ ...CALL, attemptsMax: VERSION, schema: ["undefined"] })],
  getAcl: [PATH, optionsOf(READ)],
  setAcl: [PATH, argument("acl", OPEN_ACL), optionsOf({ ...CALL, aversion: VERSION })],
  sync: [{ ...PATH, takes: ["undefined"] }, optionsOf()],
  multi: [argument("operations", []), optionsOf()],
  batches: [argument("operations", []), optionsOf({ operationsMax: VERSION })],
  multiRead: [argument("operations", []), optionsOf(READ)],
  watch: [PATH, { ...optionsOf({ ...CALL, mode: [] }, { mode: "persistent" }), takes: [] }],
  unwatch: [PATH, argument("watch", () => {}, "function")],
  removeWatches: [PATH, KIND, optionsOf()],
  checkWatches: [PATH, KIND, optionsOf()],
  addAuth: [
    argument("scheme", "digest", "text"),
    argument("auth", "a:b", "text", "empty", "bytes", "null"),
    optionsOf(),
  ],
  whoAmI: [optionsOf()],
  ephemerals: [argument("prefix", "/", "undefined", "text", "empty"), optionsOf(READ)],
  countDescendants: [PATH, optionsOf(READ)],
  changes: [PATH, optionsOf({ signal: CALL.signal, from: VERSION, recursive: ["undefined", "true"] })],
  config: [WATCHABLE],
  reconfig: [
    {
      ...optionsOf(
        { ...CALL, joining: LIST, leaving: LIST, members: LIST, fromConfig: VERSION },
        { leaving: "1" },
      ),
      takes: [],
    },
  ],
  updateServerList: [argument("servers", [{ host: "a", port: 1 }])],
  close: [optionsOf({ session: ["undefined"] })],
};

let ports: ManualPorts;
let zk: Client;
beforeEach(() => {
  ports = new ManualPorts();
  zk = new Client({ servers: [{ host: "a", port: 1 }], chroot: "" }, resolveOptions({}), ports);
  ports.turn();
  ports.accept();
  ports.turn();
});

/** Returns the call's error message, whether it throws or rejects. */
async function rejection(name: string, args: readonly unknown[]): Promise<string> {
  const { sentBytes } = ports;
  let error: unknown;
  try {
    const method = zk[name as keyof Client] as (...all: unknown[]) => unknown;
    const result = method.apply(zk, [...args]);
    ports.turn();
    await Promise.race([result, new Promise((resolve) => setImmediate(resolve))]);
  } catch (reason) {
    error = reason;
  }
  ports.turn();
  expect(error, `${name}(${args.map((arg) => typeof arg).join(", ")})`).toBeInstanceOf(MisuseError);
  expect(ports.sentBytes).toBe(sentBytes);
  return (error as Error).message;
}

describe("an invalid argument is rejected by name, and nothing is sent", () => {
  it("in every method of the client", () => {
    const methods = [Client, ZnodeMethods, SessionMethods]
      .flatMap(({ prototype }) => Object.entries(Object.getOwnPropertyDescriptors(prototype)))
      .filter(([name, { value }]) => typeof value === "function" && name !== "constructor")
      .map(([name]) => name);
    expect(methods.sort()).toEqual(Object.keys(CALLS).sort());
  });

  it.each(Object.entries(CALLS))("%s", async (name, args) => {
    const right = args.map((arg) => arg.right);
    for (const [at, arg] of args.entries()) {
      for (const [sample, value] of Object.entries(VALUES)) {
        if (arg.takes.includes(sample as Sample)) continue;
        const output = await rejection(name, right.with(at, value));
        expect(output, sample).toMatch(
          new RegExp(
            `^${name}(: ${arg.name}\\b|: ${Object.keys(arg.fields ?? {}).at(-1)} | has no option "nonsense")`,
          ),
        );
      }
      for (const [field, takes] of Object.entries(arg.fields ?? {})) {
        for (const [sample, value] of Object.entries(VALUES)) {
          const isOmitted = value === null && takes.includes("undefined");
          if (isOmitted || takes.includes(sample as Sample)) continue;
          const options = { ...(arg.right as object), [field]: value };
          expect(await rejection(name, right.with(at, options)), sample).toMatch(
            new RegExp(`^${name}: ${field}\\b`),
          );
        }
      }
    }
  });

  it.each(Object.entries(CALLS))("null options are treated as no options: %s", async (name, args) => {
    const at = args.findIndex((arg) => arg.name === "options" && arg.takes.includes("null"));
    if (at < 0) return;
    // The first of these on a connection also queries the server's operations.
    if (["createIfAbsent", "updateText", "updateJson"].includes(name))
      zk.createIfAbsent("/a").catch(() => {});
    ports.turn();
    const sent: number[] = [];
    for (const options of [undefined, null]) {
      const before = ports.sentBytes;
      const method = zk[name as keyof Client] as (...all: unknown[]) => unknown;
      const result = method.apply(zk, args.map((arg) => arg.right).with(at, options));
      if (result instanceof Promise) result.catch(() => {});
      ports.turn();
      const error = await Promise.race([result, new Promise(setImmediate)]).catch((reason) => reason);
      expect(error).not.toBeInstanceOf(Error);
      sent.push(ports.sentBytes - before);
    }
    expect(sent[1]).toBe(name === "close" ? 0 : sent[0]);
  });

  it.each<[string, () => unknown, string]>([
    [
      "data as options",
      () => zk.create("/a", "data" as never),
      'create: options must be an object with data, mode, ttlMs, acl, …, not a string ("data")',
    ],
    [
      "a misspelt option",
      () => zk.create("/a", { dat: "x" } as never),
      'create has no option "dat": did you mean "data"?',
    ],
    [
      "data of another type",
      () => zk.set("/a", { a: 1 } as never),
      "set: data must be a Buffer, a Uint8Array or a string, not an object",
    ],
    [
      "data whose memory has gone",
      () => zk.multi([op.set("/a", detached())]),
      "multi: operations[0].data must be a Buffer, a Uint8Array or a string, not a Uint8Array whose memory was " +
        "transferred away (by postMessage or structuredClone): pass a copy",
    ],
    [
      "text that was cut in the middle of a letter",
      () => zk.create("/a", { data: "ab😀".slice(0, 3) }),
      "create: data must be a Buffer, a Uint8Array or a string, not a string with half a surrogate pair at offset 2, " +
        "which UTF-8 cannot hold: was it cut there?",
    ],
    ["no state at all", () => zk.when([]), "when: state must name at least one state"],
    [
      "a reconfig of nothing",
      () => zk.reconfig({ joining: [], fromConfig: 1 }),
      "reconfig: options must say who is joining or leaving, or all members",
    ],
    [
      "a reconfig of two kinds",
      () => zk.reconfig({ members: "server.1=a:1:2;3", leaving: ["2"] }),
      "reconfig: members is the whole new list: give it without joining and leaving",
    ],
    [
      "an operation's data",
      () => zk.multi([op.check("/a"), op.set("/a", 5 as never)]),
      "multi: operations[1].data must be a Buffer, a Uint8Array or a string, not a number (5)",
    ],
    [
      "an operation's path",
      () => zk.multi([op.delete("a")]),
      'multi: operations[0].path must be a path such as /name/name, not "a": path must start with a / character',
    ],
    [
      "an operation's option",
      () => zk.multi([op.delete("/a", { versoin: 1 } as never)]),
      'op.delete has no option "versoin": did you mean "version"?',
    ],
    [
      "an option of an operation that was made by hand",
      () => zk.multi([{ type: "delete", path: "/a", versoin: 1 } as never]),
      'multi: operations[0] has no option "versoin": did you mean "version"?',
    ],
    [
      "no operation",
      () => zk.multi(["/a"] as never),
      'multi: operations[0] must be made with op.create, op.set, op.delete or op.check, not a string ("/a")',
    ],
    [
      "a read among writes",
      () => zk.multi([op.get("/a")] as never),
      "multi: operations[0] must be made with op.create, op.set, op.delete or op.check; op.get belongs to multiRead",
    ],
    [
      "a write among reads",
      () => zk.multiRead([op.check("/a")] as never),
      "multiRead: operations[0] must be made with op.get or op.children; op.check belongs to multi",
    ],
  ])("%s", async (_, call, message) => {
    await expect((async () => call())()).rejects.toThrow(new MisuseError(message));
  });

  it("in the standalone functions", () => {
    for (const value of [undefined, 42, "", "0x", "xyz", "1".repeat(17)])
      expect(() => Int64.fromHex(value as string), String(value)).toThrow(MisuseError);
    for (const value of [undefined, null, true, [], "1", 1n, 0.5, Number.NaN])
      expect(() => zxidToHex(value as Zxid), String(value)).toThrow(
        /^zxidToHex: zxid must be a whole number, not /,
      );
    const functions = [parseAcl, formatAcl, parsePerms, formatPerms, parseConnectString, formatAddress];
    for (const call of [...functions, connectLazily] as ((value: unknown) => unknown)[])
      for (const value of [undefined, null, 4.5, true, {}, [1], () => {}])
        expect(() => call(value), `${call.name}(${String(value)})`).toThrow(MisuseError);
    for (const make of [op.create, op.delete, op.check] as ((path: string, options: unknown) => unknown)[])
      for (const value of ["data", 5, Buffer.from("data"), () => {}])
        expect(() => make("/a", value)).toThrow(MisuseError);
    expect(() => op.set("/a", "", 5 as never)).toThrow(
      "op.set: options must be an object with version, not a number (5)",
    );
  });
});
