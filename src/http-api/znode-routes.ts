import { Buffer } from "node:buffer";
import { createOrReplace } from "../actions/put.ts";
import { setIdleTimeout } from "../admin/http/request-body.ts";
import {
  boolean,
  listOf,
  type OptionsOf,
  oneOf,
  parts,
  strictOptions,
  string,
} from "../base/arguments/index.ts";
import { ZNODE } from "../client/call-options.ts";
import {
  type Client,
  type CreateOptions,
  type GetResult,
  op,
  parseAcl,
  type WriteOp,
} from "../client/index.ts";
import { version, znodePath } from "../protocol/argument-schemas.ts";
import { type ApiCall, flag, isSet } from "./api-call.ts";
import { badRequest } from "./api-error.ts";
import { dataFromJson, dataToJson, statToJson } from "./json-forms.ts";
import { parsePutBody, rawBody } from "./request-bodies.ts";
import { ResponseMemory } from "./response-memory.ts";
import { deleteRecursively, readDescendants } from "./subtrees.ts";

const ATOMIC_CHILDREN_MAX = 100_000;

const data = string.orNull();
const encoding = oneOf("utf8", "base64");
const NEW_ZNODE = strictOptions({
  data,
  encoding,
  acl: string,
  mode: ZNODE.fields.mode,
  ttlMs: ZNODE.fields.ttlMs,
});
const READ = strictOptions({
  children: flag,
  pageSize: string,
  cursor: string,
  recursive: flag,
  raw: flag,
  sync: flag,
  linearizable: flag,
});
const PUT_QUERY = strictOptions({ version: string, raw: flag, parents: flag });
const DELETE_QUERY = strictOptions({ version: string, recursive: flag });
const PUT = strictOptions({ data: data.required(), encoding, version, parents: boolean });
const CREATE = strictOptions({ ...NEW_ZNODE.fields, lease: string, parents: boolean });

const OPERATION = { op: oneOf("create", "set", "delete", "check").required(), path: string.required() };
const MULTI = strictOptions({ operations: listOf(parts(OPERATION), "operations").required(), lease: string });
const CREATE_OPERATION = strictOptions({ ...OPERATION, ...NEW_ZNODE.fields });
const SET_OPERATION = strictOptions({ ...OPERATION, data: data.required(), encoding, version });
const VERSION_OPERATION = strictOptions({ ...OPERATION, version });

/** The data is a user's bytes, so a browser must save it and never show it as a page of the dashboard's origin. */
const RAW_HEADERS = {
  "content-type": "application/octet-stream",
  "content-disposition": "attachment",
  "content-security-policy": "default-src 'none'; frame-ancestors 'none'; sandbox",
};
/** A recursive delete sends nothing until it is done. */
const DELETE_SILENCE_MS = 600_000;

/** `GET /v1/znodes/{path}` */
export function getZnode(call: ApiCall) {
  const path = pathOf(call);
  znodePath.check(path, "The URL", "path");
  const query = READ.read(call.request.query, "The query");
  const [isRaw, isListed, isRecursive] = [query.raw, query.children, query.recursive].map(isSet);
  const isPaged = (query.pageSize ?? query.cursor) !== undefined;
  if (isRaw && (isListed || isRecursive))
    throw badRequest("?raw returns the data of one znode. Leave out ?children and ?recursive.");
  if (isPaged && (!isListed || isRecursive))
    throw badRequest("pageSize and cursor need ?children, and do not work with ?recursive.");
  const memory = () => new ResponseMemory(call.host.memory, call.reply);
  return call.withClient(async (client) => {
    const linearizable = isSet(query.linearizable) || isSet(query.sync);
    const znode = await client.get(path, { linearizable });
    if (isRaw) {
      call.reply.headers({ ...RAW_HEADERS, "znode-version": znode.stat.version });
      return Buffer.from(znode.data ?? []);
    }
    const { data, stat, children } =
      isListed && !isPaged
        ? await withChildren(client, path, znode, memory())
        : { ...znode, children: undefined };
    const pageOptions = { cursor: query.cursor, pageSize: numberOf(query.pageSize) as number | undefined };
    const page = isPaged ? await client.childrenPage(path, pageOptions) : undefined;
    return {
      path,
      ...dataToJson(data),
      stat: statToJson(stat),
      children: page?.children ?? children?.sort(),
      cursor: page?.cursor,
      ...(isRecursive && (await readDescendants(client, path, memory()))),
    };
  });
}

/** A short list is read atomically with the znode. A long one is read in pages, because it may not fit into a reply. */
async function withChildren(
  client: Client,
  path: string,
  known: GetResult,
  memory: ResponseMemory,
): Promise<GetResult & { children: string[] }> {
  if (known.stat.numChildren > ATOMIC_CHILDREN_MAX) {
    const names = new Set<string>();
    for await (const page of client.childrenPages(path, { pageSize: 10_000 }))
      for (const name of page.children) {
        memory.add(name.length);
        names.add(name);
      }
    return { ...known, children: [...names] };
  }
  const [znode, list] = await client.multiRead([op.get(path), op.children(path)]);
  if (!znode.isOk) throw znode.error;
  if (!list.isOk) throw list.error;
  return { ...znode, children: list.children };
}

/** `PUT /v1/znodes/{path}`: sets the data. Without a version it also creates a missing znode. */
export function putZnode(call: ApiCall) {
  const path = pathOf(call);
  const { headers, body: sent = Buffer.alloc(0) } = call.request;
  const query = PUT_QUERY.read(call.request.query, "The query");
  const body = isSet(query.raw) ? undefined : PUT.validate(parsePutBody(sent as Buffer, headers), "The body");
  const bytes = body === undefined ? rawBody(sent as Buffer, headers) : dataFromJson(body);
  const expected = versionOf(query.version, body?.version);
  const hasParents = body?.parents ?? isSet(query.parents);
  return call.withClient(async (client) => {
    if (expected !== undefined)
      return { path, stat: statToJson(await client.set(path, bytes, { version: expected })) };
    const { stat, isCreated } = await createOrReplace(client, path, bytes, { parents: hasParents });
    if (isCreated) call.reply.code(201);
    return { path, stat: statToJson(stat) };
  });
}

/** `POST /v1/znodes/{path}` */
export function createZnode(call: ApiCall) {
  const body = CREATE.validate(call.request.body, "The body");
  const { lease, mode = lease === undefined ? "persistent" : "ephemeral" } = body;
  const options = creationOf({ ...body, mode }, lease);
  return call.withClient((client) => create(call, client, options, body.parents), lease);
}

/** `DELETE /v1/znodes/{path}` */
export async function deleteZnode(call: ApiCall): Promise<void> {
  const { request } = call;
  const query = DELETE_QUERY.read(request.query, "The query");
  const expected = versionOf(
    query.version,
    strictOptions({ version }).validate(request.body, "The body").version,
  );
  if (isSet(query.recursive)) {
    if (expected !== undefined)
      throw badRequest("A recursive delete is not atomic, so it takes no version. Use POST /v1/multi.");
    setIdleTimeout(request.raw, DELETE_SILENCE_MS);
    await call.withClient((client) => deleteRecursively(client, pathOf(call)));
  } else await call.withClient((client) => client.delete(pathOf(call), { version: expected }));
  call.reply.code(204);
}

/** `POST /v1/multi` */
export async function multi(call: ApiCall) {
  const { operations, lease } = MULTI.validate(call.request.body, "The body");
  const writes = operations.map((each, index) => writeOf(each, `operations[${index}]`, lease));
  const results = await call.withClient((client) => client.multi(writes), lease);
  return {
    results: results.map((result, index) => ({
      op: result.type,
      path: result.type === "create" ? result.path : writes[index]!.path,
      stat: result.type === "set" ? statToJson(result.stat) : undefined,
    })),
  };
}

function writeOf(
  provided: OptionsOf<typeof VERSION_OPERATION>,
  name: string,
  lease: string | undefined,
): WriteOp {
  const { op: type, path } = provided;
  if (type === "create") return op.create(path, creationOf(CREATE_OPERATION.validate(provided, name), lease));
  if (type === "set")
    return op.set(path, dataFromJson(SET_OPERATION.validate(provided, name)), { version: provided.version });
  return op[type](path, { version: VERSION_OPERATION.validate(provided, name).version });
}

async function create(call: ApiCall, client: Client, options: CreateOptions, hasParents = false) {
  const { path, stat } = await client[hasParents ? "createAll" : "create"](pathOf(call), options);
  call.reply.code(201);
  return { path, stat: statToJson(stat) };
}

function creationOf(provided: OptionsOf<typeof NEW_ZNODE>, lease: string | undefined) {
  const { mode, ttlMs, acl } = provided;
  if (mode?.startsWith("ephemeral") && lease === undefined)
    throw badRequest('An ephemeral znode needs a "lease". Get one with POST /v1/leases.');
  return { data: dataFromJson(provided), mode, ttlMs, acl: acl === undefined ? undefined : parseAcl(acl) };
}

function pathOf({ request }: ApiCall): string {
  return `/${(request.params as { "*"?: string })["*"] ?? ""}`;
}

/** The expected version, which can be in the query or in the body. */
function versionOf(text: string | undefined, inBody: number | undefined): number | undefined {
  if (text === undefined) return inBody;
  if (inBody !== undefined) throw badRequest("Give the version in the query or in the body, not in both.");
  const value = numberOf(text);
  version.check(value, "The query", "version");
  return value;
}

/** Anything but a whole number stays as it is, for the error message of its schema. */
function numberOf(text: string | undefined): number | string | undefined {
  return text !== undefined && /^-?\d+$/.test(text) ? Number(text) : text;
}
