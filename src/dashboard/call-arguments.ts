import {
  integer,
  Kind,
  listOf,
  mustBe,
  nonEmptyString,
  oneOf,
  options,
  string,
} from "../base/arguments/index.ts";
import { znodePath } from "../protocol/argument-kinds.ts";
import { LIMITS } from "./limits.ts";
import { PATHS_MAX } from "./shared/api.ts";

const INT_MAX = 0x7fff_ffff;
const path = znodePath.required();
const acl = listOf(string, "ACL entries");
const base64 = string.secret().required();
const seen = {
  path,
  czxid: string.required(),
  version: integer({ from: -INT_MAX - 1, to: INT_MAX }).required(),
};
const countLimit = integer({ from: -1, to: INT_MAX }).default(-1);
const byteLimit = integer({ from: -1, unit: "bytes" }).default(-1);

function searchText(text: Kind<string>): Kind<string> {
  const wanted = `a text of at most ${LIMITS.searchCharsMax} characters`;
  return new Kind(wanted, (value) =>
    typeof value === "string" && value.length > LIMITS.searchCharsMax
      ? mustBe(wanted, value)
      : text.faultOf(value),
  );
}

function shortListOf<T>(item: Kind<T>, what: string): Kind<readonly T[]> {
  const list = listOf(item, what);
  const wanted = `a list of at most ${PATHS_MAX} ${what}`;
  return new Kind(wanted, (value) =>
    Array.isArray(value) && value.length > PATHS_MAX ? mustBe(wanted, value) : list.faultOf(value),
  );
}

/** The JSON bodies of the calls. */
export const ARGUMENTS = {
  path: options({ path }),
  paths: options({ paths: shortListOf(string, "paths").required() }),
  signIn: options({
    scheme: oneOf("digest", "sasl", "certificate").required(),
    user: string.default(""),
    password: string.secret().default(""),
    path: znodePath.default("/"),
  }),
  metrics: options({ after: integer({ from: 0 }).default(0) }),
  sessions: options({ filter: searchText(string).default("") }),
  session: options({ id: string.required() }),
  addresses: options({ ids: shortListOf(string, "session ids").required() }),
  changes: options({ after: integer({ from: 0 }), path: znodePath }),
  history: options({ path, to: searchText(string).default("now") }),
  past: options({ path, at: searchText(string).required(), after: searchText(string) }),
  search: options({
    text: searchText(nonEmptyString).required(),
    scope: oneOf("names", "data").default("names"),
  }),
  create: options({
    path,
    data: base64,
    acl: acl.required(),
    mode: oneOf("persistent", "persistent-sequential", "container").default("persistent"),
  }),
  set: options({ ...seen, data: base64.orNull().required() }),
  setAcl: options({ ...seen, acl: acl.required() }),
  delete: options({ ...seen, scope: oneOf("znode", "subtree").default("znode") }),
  setQuota: options({
    path,
    count: countLimit,
    bytes: byteLimit,
    countHardLimit: countLimit,
    byteHardLimit: byteLimit,
  }),
  import: options({
    znodes: shortListOf(
      options({ path, data: string.orNull(), dataBase64: string, acl }),
      "znodes",
    ).required(),
    existing: oneOf("keep", "overwrite").default("keep"),
    run: oneOf("preview", "write").required(),
  }),
};
