import { CREATE_MODES } from "../client/create-flags.ts";

/** Refers to one of {@link SCHEMAS}. */
export const ref = (name: string) => ({ $ref: `#/components/schemas/${name}` });

const text = (description: string) => ({ type: "string", description });
const oneOf = (...values: string[]) => ({ type: "string", enum: values });
const listOf = (items: object) => ({ type: "array", items });

function object(required: object, optional: object = {}) {
  return {
    type: "object",
    required: Object.keys(required),
    properties: { ...required, ...optional },
    additionalProperties: false,
  };
}

const count = { type: "integer" };
const hex = { type: "string", pattern: "^0x[0-9a-f]+$" };
const time = { type: "integer", format: "int64", description: "Milliseconds since 1970." };
const path = text("The path of a znode.");
const data = { type: ["string", "null"], description: "Text, or base64 if `encoding` says so." };
const newData = {
  description:
    "Text, base64 if `encoding` says so, or null. Any other JSON value is stored as the text that was sent for it.",
};
const encoding = { ...oneOf("utf8", "base64"), default: "utf8" };
const version = { type: "integer", description: "The version that the znode must have." };
const parents = { type: "boolean", description: "Also creates missing ancestors." };
const lease = text("The name of a lease.");
const stat = ref("Stat");
const message = text("What has happened and what to do, for people.");
const newZnode = {
  data: newData,
  encoding,
  acl: text("`scheme:id:perms,…` as in the shell. The default is `world:anyone:cdrwa`."),
  mode: oneOf(...CREATE_MODES),
  ttlMs: { type: "integer", format: "int64", minimum: 1, description: "For the TTL modes." },
};

/** The JSON schemas of all bodies and events. */
export const SCHEMAS = {
  Stat: object({
    czxid: hex,
    mzxid: hex,
    pzxid: hex,
    ctime: time,
    mtime: time,
    version: count,
    cversion: count,
    aversion: count,
    ephemeralOwner: hex,
    dataLength: count,
    numChildren: count,
  }),
  Znode: object(
    { path, data, encoding, stat },
    {
      children: listOf({ type: "string" }),
      cursor: text("Continues a paged list of children. The last page has none."),
      descendants: listOf(object({ path, data, encoding, stat })),
      denied: { ...listOf(path), description: "The descendants that the caller may not read." },
    },
  ),
  Put: object({ data: newData }, { encoding, version, parents }),
  Create: object({}, { ...newZnode, lease, parents }),
  Written: object({ path, stat }),
  Operation: {
    oneOf: [
      object({ op: oneOf("create"), path }, newZnode),
      object({ op: oneOf("set"), path, data: newData }, { encoding, version }),
      object({ op: oneOf("delete", "check"), path }, { version }),
    ],
  },
  Multi: object({ operations: listOf(ref("Operation")) }, { lease }),
  Results: object({
    results: listOf(object({ op: oneOf("create", "set", "delete", "check"), path }, { stat })),
  }),
  Grant: object({}, { ttlMs: { type: "integer", minimum: 1, default: 30_000 } }),
  Lease: object({
    lease,
    session: hex,
    ttlMs: { ...count, description: "The time that the server has granted." },
  }),
  LeaseState: object({ lease, session: hex, ttlMs: count, znodes: listOf(path) }),
  Event: object(
    {
      id: text("The `from` that continues after this event."),
      kind: oneOf("created", "dataChanged", "aclChanged", "deleted", "reset", "znode", "ready"),
      path,
      zxid: hex,
      time,
      data,
      encoding,
      stat: { oneOf: [stat, { type: "null" }] },
      more: { type: "boolean", description: "Whether more events of the same transaction or state follow." },
    },
    { reason: text("Why there is a reset.") },
  ),
  Position: object({ from: text("Where the stream begins.") }),
  End: object({
    code: text("`TOOSLOW`, `BEHIND`, `UNAVAILABLE`, `BUSY` or `NOAUTH`."),
    message,
    from: text("Where to continue."),
  }),
  Error: object({
    error: object(
      { code: text("For programs, such as `BADVERSION`."), message },
      { path, index: { ...count, description: "The failed operation of a multi, counted from 0." } },
    ),
  }),
};
