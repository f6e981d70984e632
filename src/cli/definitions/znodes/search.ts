import { parseDuration } from "../../../base/duration.ts";
import { ZNODE_KINDS, type ZnodeKind } from "../../../protocol/children-scan.ts";
import type { DuFlags, FindFlags } from "../../commands/znodes/search-commands.ts";
import { defineCommand } from "../../frame/definition.ts";
import { SESSION_FLAGS } from "../../frame/flags.ts";
import { nonEmpty, wholeNumber } from "../../frame/values.ts";
import { PATH } from "./writes.ts";

const SIZE_UNITS = new Map(
  Object.entries({ "": 1, b: 1, k: 1024, kb: 1e3, kib: 1024, m: 2 ** 20, mb: 1e6, mib: 2 ** 20 }),
);

const commands = () => import("../../commands/znodes/search-commands.ts");

export const du = defineCommand<DuFlags>({
  name: "du",
  group: "data",
  summary: "show what fills a subtree: znodes and bytes, largest first",
  details:
    "Every subtree with a tenth of the znodes or bytes is broken down. The order counts each znode as 100 bytes besides its data. The exit code is 1 if some znodes could not be read.",
  args: [{ syntax: "[path]", description: "the znode (default: /)", complete: "znode" }],
  flags: [
    {
      syntax: "-L, --levels <count>",
      description: "break down every listed subtree, to this depth",
      parse: wholeNumber(0),
    },
    {
      syntax: "--top <count>",
      description: "list this many children of each znode (default: up to 20)",
      parse: wholeNumber(1, 9999),
    },
    ...SESSION_FLAGS,
  ],
  examples: ["menagerie du", "menagerie du /apps -L 1 --json"],
  run: async (invocation) => (await commands()).du(invocation),
});

export const find = defineCommand<FindFlags>({
  name: "find",
  group: "data",
  summary: "list or delete the znodes below a path that meet all given criteria",
  details:
    "A repeated criterion must hold each time, except that --kind adds kinds. --delete spares every znode that has changed since it matched, and ephemerals unless --kind names them. On Apache, a change in the last round trip can go unnoticed. The exit code is 1 if some znodes could not be read.",
  args: [PATH],
  flags: [
    {
      syntax: "--name <pattern>",
      description: "the whole name, in which * is any text and ? is one character",
      parse: each(nonEmpty),
    },
    { syntax: "--data <text>", description: "the data contains this text", parse: each(nonEmpty) },
    {
      syntax: "--older-than <duration>",
      description: "known to be unchanged, children included, for this long, such as 30m or 7d",
      parse: each(age),
    },
    { syntax: "--newer-than <duration>", description: "last modified within this time", parse: each(age) },
    {
      syntax: "--larger-than <size>",
      description: "more data than this, such as 512 or 100KiB",
      parse: each(sizeBytes),
    },
    { syntax: "--smaller-than <size>", description: "less data than this", parse: each(sizeBytes) },
    {
      syntax: "--kind <kinds>",
      description: `one or more of ${ZNODE_KINDS.join(", ")}, with commas between`,
      parse: kinds,
    },
    { syntax: "--owner <session>", description: "the ephemerals of this session", parse: each(sessionId) },
    { syntax: "--empty", description: "neither data nor children" },
    { syntax: "--leaf", description: "no children" },
    {
      syntax: "-L, --levels <count>",
      description: "descend at most this many levels",
      parse: each(wholeNumber(1)),
    },
    { syntax: "--delete", description: "preview the matches, ask, and delete them" },
    { syntax: "--dry-run", description: "with --delete: only preview" },
    { syntax: "-y, --yes", description: "with --delete: do not ask" },
    {
      syntax: "--rate <count>",
      description: "with --delete: the most znodes per second (default: 5000)",
      parse: wholeNumber(1),
    },
    ...SESSION_FLAGS,
  ],
  examples: [
    "menagerie find / --larger-than 100KiB",
    "menagerie find /locks --empty --older-than 7d --delete",
  ],
  run: async (invocation) => (await commands()).find(invocation),
});

/** Collects the values of a criterion that may be repeated. */
function each<T>(parse: (text: string) => T): (text: string, previous?: readonly T[]) => T[] {
  return (text, previous = []) => [...previous, parse(text)];
}

/** A bare number is rejected, because find(1) reads it as days and our other flags as seconds. */
function age(text: string): number {
  const ms = parseDuration(text);
  if (ms === undefined)
    throw new Error("Write a duration with its unit, such as 90s, 30m or 7d. Write months as days.");
  return ms;
}

function sizeBytes(text: string): number {
  const [, amount, unit] = /^(\d+(?:\.\d+)?) ?([a-z]*)$/.exec(text.toLowerCase()) ?? [];
  if (unit === undefined || !SIZE_UNITS.has(unit))
    throw new Error("Write a size such as 512, 100KiB or 1MB.");
  return Number(amount) * SIZE_UNITS.get(unit)!;
}

function kinds(text: string, previous: readonly ZnodeKind[] = []): ZnodeKind[] {
  const named = text.split(",") as ZnodeKind[];
  if (named.every((kind) => ZNODE_KINDS.includes(kind))) return [...previous, ...named];
  throw new Error(`The kinds are ${ZNODE_KINDS.join(", ")}.`);
}

function sessionId(text: string): string {
  if (/^0x[0-9a-f]{1,16}$/i.test(text)) return text;
  throw new Error("Write a session id as menagerie sessions prints it, such as 0x100007a3c2e0001.");
}
