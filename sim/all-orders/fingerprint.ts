import { Database } from "../../src/core/tree/database.ts";
import { historyOf } from "./model-disk.ts";

/** Constants, statistics and texts. */
const SKIPPED_FIELDS = new Set(
  "options ensemble view config stats peerStats record explanation reason statusSender"
    .split(" ")
    .flatMap((name) => [name, `$${name}`]),
);
/** The clients' pipeline, and buffers that are empty between steps. */
const SKIPPED_CLASSES = /^_?(ServerMachine|HeldClients|Outbox|PeerOutbox)\d*$/;
const BYTES_MAX = 256;

/** A hash of 64 bits. */
export class Hash {
  a = 1;
  b = 2;

  mix(value: number): void {
    this.a = Math.imul(this.a ^ value, 0x9e3779b1);
    this.a ^= this.a >>> 15;
    this.b = Math.imul(this.b + value, 0x85ebca6b);
    this.b ^= this.b >>> 13;
  }
}

/** Hashes all that is reachable from `root`. Of a time it keeps only whether it is set, and it cannot read closures. */
export function fingerprint(root: object): string {
  const hash = new Hash();
  const seen = new Map<object, number>();
  function walk(value: unknown): void {
    if (typeof value === "number") {
      hash.mix(Number.isFinite(value) ? value | 0 : Math.sign(value) + 70);
      hash.mix((value / 2 ** 32) | 0);
    } else if (typeof value === "string") {
      for (let at = 0; at <= value.length; at++) hash.mix(value.charCodeAt(at) | 0);
    } else if (typeof value !== "object" || value === null) hash.mix(value === true ? 73 : value ? 74 : 75);
    else if (value instanceof Database)
      walk([value.lastProcessedZxid, historyOf(value), Array.from(value.committed, ({ zxid }) => zxid)]);
    else if (ArrayBuffer.isView(value)) {
      const elements = value as Uint8Array;
      for (let at = 0; at < Math.min(elements.length, BYTES_MAX); at++) hash.mix(Number(elements[at]));
    } else if (Array.isArray(value)) {
      hash.mix(value.length);
      for (const each of value) walk(each);
    } else if (value instanceof Map || value instanceof Set)
      walk([...value.entries()].sort(([x], [y]) => (typeof x === "number" ? x - y : 0)));
    else if (seen.has(value)) hash.mix(seen.get(value)!);
    else if (!SKIPPED_CLASSES.test(value.constructor?.name)) walkFields(value as Record<string, unknown>);
  }
  function walkFields(value: Record<string, unknown>): void {
    if (value.constructor !== Object) seen.set(value, seen.size);
    for (const key in value)
      if (!SKIPPED_FIELDS.has(key)) walk(key.endsWith("Ms") ? Number.isFinite(value[key]) : value[key]);
  }
  walk(root);
  return `${hash.a} ${hash.b}`;
}
