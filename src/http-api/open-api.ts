import { ref, SCHEMAS } from "./open-api-schemas.ts";
import { SUBTREE_LIMITS } from "./subtrees.ts";

const json = (name: string) => ({ content: { "application/json": { schema: ref(name) } } });
const response = (description: string, name: string) => ({ description, ...json(name) });
const failure = (description: string) => response(description, "Error");

function parameter(place: string, name: string, type: string, description: string) {
  return { name, in: place, required: place === "path", description, schema: { type } };
}

const ERRORS = {
  400: failure("A parameter or the body is wrong."),
  401: failure("The credentials are wrong or missing."),
  403: failure("An ACL or the configuration forbids this."),
  500: failure("The request has failed unexpectedly."),
  503: failure("The server cannot serve now. Nothing was changed."),
  504: failure("The answer was lost. A change may have been made."),
};
const NO_ZNODE = { 404: failure("The znode or its parent does not exist.") };
const NO_LEASE = { 410: failure("The lease has ended.") };
const WRITE_ERRORS = {
  ...ERRORS,
  ...NO_ZNODE,
  409: failure("The write conflicts with the state of the znode."),
  413: failure("The body or the subtree is too large."),
  507: failure("The tree has reached its memory limit. Nothing was changed."),
};
const version = parameter("query", "version", "integer", "The version that the znode must have.");
const created = response("The znode was created.", "Written");
const RAW = { "application/octet-stream": { schema: { description: "The data itself, with `raw`." } } };
const { readZnodes, readBytes, deletedZnodes } = SUBTREE_LIMITS;
const READ = {
  parameters: [
    parameter("query", "raw", "boolean", "Returns only the data."),
    parameter("query", "children", "boolean", "Also lists the children."),
    parameter("query", "pageSize", "integer", "With `children`: lists about so many, oldest first."),
    parameter("query", "cursor", "string", "With `children`: the `cursor` of the previous page."),
    parameter("query", "recursive", "boolean", "Also returns all descendants."),
    parameter("query", "linearizable", "boolean", "Sees every write that was completed before."),
    parameter("query", "sync", "boolean", "Another name for `linearizable`."),
  ],
  responses: {
    200: {
      description: "The znode.",
      headers: { "Znode-Version": { description: "With `raw`: its version.", schema: { type: "integer" } } },
      content: { ...json("Znode").content, ...RAW },
    },
    413: failure(`There are more than ${readZnodes} descendants, or they have more than ${readBytes} bytes.`),
    ...NO_ZNODE,
    ...ERRORS,
  },
};

/** The description of the API that `/v1/openapi.json` serves. */
export const OPEN_API = {
  openapi: "3.1.0",
  info: { title: "Menagerie HTTP API", version: "1", description: "Znodes, leases and the change feed." },
  servers: [{ url: "/" }],
  security: [{}, { password: [] }, { certificate: [] }],
  components: {
    schemas: SCHEMAS,
    securitySchemes: { password: { type: "http", scheme: "basic" }, certificate: { type: "mutualTLS" } },
  },
  paths: {
    "/v1/znodes": { get: { operationId: "getRoot", summary: "Read the root", ...READ } },
    "/v1/znodes/{path}": {
      parameters: [
        parameter("path", "path", "string", "The path without its first slash. Slashes may be escaped."),
      ],
      get: { operationId: "getZnode", summary: "Read a znode", ...READ },
      put: {
        operationId: "putZnode",
        summary: "Set a znode's data; without a version, create the znode if it is missing",
        parameters: [
          version,
          parameter("query", "raw", "boolean", "The body is the data, whatever it looks like."),
          parameter("query", "parents", "boolean", "Also creates missing ancestors."),
        ],
        requestBody: { required: true, content: { ...json("Put").content, ...RAW } },
        responses: { 200: response("The data was set.", "Written"), 201: created, ...WRITE_ERRORS },
      },
      post: {
        operationId: "createZnode",
        summary: "Create a znode; with a lease it is ephemeral by default",
        requestBody: json("Create"),
        responses: { 201: created, ...NO_LEASE, ...WRITE_ERRORS },
      },
      delete: {
        operationId: "deleteZnode",
        summary: "Delete a znode",
        parameters: [
          version,
          parameter(
            "query",
            "recursive",
            "boolean",
            `Also deletes up to ${deletedZnodes} descendants. It is not atomic.`,
          ),
        ],
        responses: { 204: { description: "The znode was deleted." }, ...WRITE_ERRORS },
      },
    },
    "/v1/multi": {
      post: {
        operationId: "multi",
        summary: "Run all of the operations or none",
        requestBody: { required: true, ...json("Multi") },
        responses: {
          200: response("One result for each operation.", "Results"),
          ...NO_LEASE,
          ...WRITE_ERRORS,
        },
      },
    },
    "/v1/leases": {
      post: {
        operationId: "grantLease",
        summary: "Get a lease for ephemeral znodes",
        requestBody: json("Grant"),
        responses: { 201: response("The new lease.", "Lease"), ...ERRORS },
      },
    },
    "/v1/leases/{lease}": {
      parameters: [parameter("path", "lease", "string", "The name of the lease.")],
      get: {
        operationId: "readLease",
        summary: "Read a lease without renewing it",
        responses: { 200: response("The lease and its znodes.", "LeaseState"), ...NO_LEASE, ...ERRORS },
      },
      put: {
        operationId: "renewLease",
        summary: "Renew a lease",
        responses: { 200: response("The lease.", "Lease"), ...NO_LEASE, ...ERRORS },
      },
      delete: {
        operationId: "revokeLease",
        summary: "End a lease and delete its znodes",
        responses: { 204: { description: "The lease has ended." }, ...NO_LEASE, ...ERRORS },
      },
    },
    "/v1/watch": {
      get: {
        operationId: "watch",
        summary: "Follow the change feed",
        parameters: [
          {
            ...parameter("query", "path", "string", "The znode to follow. It need not exist."),
            required: true,
          },
          parameter("query", "recursive", "boolean", "Includes all znodes below the path."),
          parameter("query", "from", "string", "A zxid, the id of an event, `state` or `now` (the default)."),
          parameter("header", "Last-Event-ID", "string", "Takes the place of `from`."),
        ],
        responses: {
          200: {
            description:
              "Server-sent events. The data of a message is an Event, that of the event `position` a Position, and that of `end` an End.",
            content: {
              "text/event-stream": { schema: { oneOf: [ref("Event"), ref("Position"), ref("End")] } },
            },
          },
          ...ERRORS,
        },
      },
    },
    "/v1/history/{ask}": {
      parameters: [
        parameter("path", "ask", "string", "`changes`, `state`, `diff` or `undo` (the plan only)."),
      ],
      get: {
        operationId: "history",
        summary: "Query the history",
        parameters: [
          parameter("query", "path", "string", "The znode. The default is the root."),
          parameter("query", "depth", "integer", "How many levels below it are included; -1 for all."),
          parameter("query", "at", "string", "For `state`: a zxid or a time."),
          parameter("query", "from", "string", "The range begins after this zxid or time."),
          parameter("query", "to", "string", "The range ends with this zxid or time."),
          parameter("query", "zxid", "string", "For `undo`: the operation of this txn instead of a range."),
          parameter("query", "extent", "string", "For `undo`: `txn` for only that txn of the operation."),
          parameter("query", "last", "integer", "For `changes`: only so many of the newest."),
          parameter("query", "dataBytesMax", "integer", "Cuts longer data to this many bytes."),
          parameter("query", "detail", "string", "For `changes`: `brief` shortens a txn's later changes."),
          parameter("query", "format", "string", "`watch`: the kinds, times, data and Stat of an Event."),
        ],
        responses: {
          200: {
            description: "One JSON object a line. The last one has the type `end` or `error`.",
            content: { "application/x-ndjson": { schema: { type: "object" } } },
          },
          410: failure("History does not reach that point in time."),
          ...ERRORS,
        },
      },
    },
    "/v1/openapi.json": {
      get: {
        operationId: "describe",
        summary: "Get this description",
        responses: {
          200: {
            description: "The description.",
            content: { "application/json": { schema: { type: "object" } } },
          },
          403: ERRORS[403],
        },
      },
    },
  },
};
