/** Decodes the data that HBase stores in znodes. This file is also bundled for the browser. */

/** A field's name, followed by the values of its enum, the fields of its message, or `boolean`. */
type Field = readonly [name: string, type?: readonly string[] | Message | "boolean"];
type Message = { readonly [number: number]: Field };

const SERVER_NAME: Message = { 1: ["host"], 2: ["port"], 3: ["start code"] };
const REGION_STATES = (
  "OFFLINE PENDING_OPEN OPENING OPEN PENDING_CLOSE CLOSING CLOSED SPLITTING SPLIT FAILED_OPEN FAILED_CLOSE " +
  "MERGING MERGED SPLITTING_NEW MERGING_NEW ABNORMALLY_CLOSED"
).split(" ");
const VERSION_INFO: Message = {
  1: ["number"],
  2: ["url"],
  3: ["revision"],
  4: ["user"],
  5: ["date"],
  6: ["checksum"],
  7: ["major"],
  8: ["minor"],
};

/** The data does not name its message type, so the path decides. The numbers are those of HBase's .proto files. */
const MESSAGES: readonly (readonly [path: RegExp, message: Message])[] = [
  [/\/(master|backup-masters\/[^/]+)$/, { 1: ["master", SERVER_NAME], 2: ["RPC version"], 3: ["info port"] }],
  [
    /\/meta-region-server(-\d+)?$/,
    { 1: ["server", SERVER_NAME], 2: ["RPC version"], 3: ["state", REGION_STATES] },
  ],
  [/\/rs\/[^/]+$/, { 1: ["info port"], 2: ["version", VERSION_INFO] }],
  [/\/hbaseid$/, { 1: ["cluster id"] }],
  [/\/running$/, { 1: ["start date"] }],
  [/\/table\/[^/]+$/, { 1: ["state", ["ENABLED", "DISABLED", "DISABLING", "ENABLING"]] }],
  [/\/(balancer|normalizer|snapshot-cleanup|switch\/[^/]+)$/, { 1: ["enabled", "boolean"] }],
  [/\/peers\/[^/]+\/peer-state$/, { 1: ["state", ["ENABLED", "DISABLED"]] }],
];

const BYTES_MAX = 65_536;
const MAGIC = "PBUF";

/** Whether HBase keeps a message of a known type at such a path. */
export function isHbasePath(path: string): boolean {
  return MESSAGES.some(([pattern]) => pattern.test(path));
}

/**
 * The names and values of the fields. Unknown fields are named by number. Undefined if this is not a valid HBase value.
 */
export function hbaseFields(path: string, data: Uint8Array): [name: string, value: string][] | undefined {
  if (data.length < MAGIC.length || data.length > BYTES_MAX) return undefined;
  // HBase puts 0xff, a length and an id of the writer in front of most values.
  const hasId = data[0] === 0xff && data.length > 5;
  const start = hasId ? 5 + new DataView(data.buffer, data.byteOffset).getUint32(1) : 0;
  if (String.fromCharCode(...data.subarray(start, start + MAGIC.length)) !== MAGIC) return undefined;
  const message = MESSAGES.find(([pattern]) => pattern.test(path))?.[1] ?? {};
  try {
    return [...fieldsOf(data.subarray(start + MAGIC.length), message, "")];
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** @throws RangeError for malformed protobuf */
function* fieldsOf(data: Uint8Array, message: Message, prefix: string): Iterable<[string, string]> {
  let at = 0;
  const take = (length: number): Uint8Array => {
    if (at + length > data.length) throw new RangeError("truncated");
    return data.subarray(at, (at += length));
  };
  const varint = (): bigint => {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = take(1)[0]!;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asIntN(64, value);
    }
    throw new RangeError("too long");
  };
  while (at < data.length) {
    const tag = Number(varint());
    const [name, type] = message[tag >>> 3] ?? [`field ${tag >>> 3}`];
    const wireType = tag & 7;
    if (wireType === 0) {
      const value = varint();
      const label = type === "boolean" ? value !== 0n : Array.isArray(type) ? type[Number(value)] : undefined;
      yield [prefix + name, String(label ?? value)];
      continue;
    }
    const length = wireType === 2 ? Number(varint()) : wireType === 1 ? 8 : wireType === 5 ? 4 : -1;
    if (length < 0) throw new RangeError("invalid wire type or length");
    const bytes = take(length);
    if (typeof type === "object" && !Array.isArray(type))
      yield* fieldsOf(bytes, type as Message, `${prefix}${name} `);
    else yield [prefix + name, textOf(bytes)];
  }
}

function textOf(bytes: Uint8Array): string {
  if (bytes.every((byte) => byte >= 0x20)) return new TextDecoder().decode(bytes);
  return `0x${Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("")}`;
}
