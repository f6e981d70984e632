// The HTTP API, and etcd's gateway as its peer. Eight requests are in flight at a time.

import assert from "node:assert/strict";
import { forEachIndex } from "../../../test/support/for-each-index.ts";
import { range, type Scenario } from "../scenario.ts";

const IN_FLIGHT = 8;
const VALUE = "x".repeat(100);

/** A request: its method, its path and its body. */
type Request = readonly [method: string, path: string, body?: object];

interface Api {
  put(key: string): Request;
  get(key: string): Request;
  getAll(): Request;
  multi(keys: readonly string[]): Request;
}

const MENAGERIE: Api = {
  put: (key) => ["PUT", `/v1/znodes/keys/${key}`, { data: VALUE, parents: true }],
  get: (key) => ["GET", `/v1/znodes/keys/${key}`],
  getAll: () => ["GET", "/v1/znodes/keys?recursive"],
  multi: (keys) => [
    "POST",
    "/v1/multi",
    { operations: keys.map((key) => ({ op: "set", path: `/keys/${key}`, data: VALUE })) },
  ],
};

const etcdPut = (key: string) => ({ key: btoa(`/keys/${key}`), value: btoa(VALUE) });
const ETCD: Api = {
  put: (key) => ["POST", "/v3/kv/put", etcdPut(key)],
  get: (key) => ["POST", "/v3/kv/range", { key: btoa(`/keys/${key}`) }],
  getAll: () => ["POST", "/v3/kv/range", { key: btoa("/keys/"), range_end: btoa("/keys0") }],
  multi: (keys) => ["POST", "/v3/kv/txn", { success: keys.map((key) => ({ request_put: etcdPut(key) })) }],
};

async function send(address: string, [method, path, body]: Request): Promise<void> {
  const response = await fetch(`http://${address}${path}`, {
    method,
    body: body ? JSON.stringify(body) : null,
  });
  assert(response.ok, await response.text());
}

/** Stores `size` keys first, and then sends `count(size)` requests. */
function requests(
  api: Api,
  requestOf: (api: Api, key: number) => Request,
  count = (size: number) => size,
): Scenario {
  return async ({ near, far, size }) => {
    await forEachIndex(Math.max(size, 10), IN_FLIGHT, (at) => send(near, api.put(String(at))));
    return () => forEachIndex(count(size), IN_FLIGHT, (at) => send(far, requestOf(api, at)));
  };
}

const get = (api: Api) => requests(api, (_, at) => api.get(String(at)));
const put = (api: Api) => requests(api, (_, at) => api.put(String(at)));
const multi = (api: Api) => requests(api, () => api.multi(range(10).map(String)));
const getAll = (api: Api) => requests(api, api.getAll, () => 2 * IN_FLIGHT);

export const HTTP_SCENARIOS = {
  httpGet: get(MENAGERIE),
  httpPut: put(MENAGERIE),
  httpMulti: multi(MENAGERIE),
  httpGetAll: getAll(MENAGERIE),
  etcdGet: get(ETCD),
  etcdPut: put(ETCD),
  etcdMulti: multi(ETCD),
  etcdGetAll: getAll(ETCD),
} satisfies Record<string, Scenario>;
