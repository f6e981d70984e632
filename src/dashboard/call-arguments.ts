import { DEAD_LETTER_ORDERS } from "../applications/types.ts";
import {
  boolean,
  integer,
  listOf,
  mustBe,
  nonEmptyString,
  oneOf,
  Schema,
  strictOptions,
  string,
} from "../base/arguments/index.ts";
import { SESSION_ORDERS } from "../monitor/types.ts";
import { znodePath } from "../protocol/argument-schemas.ts";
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
const picked = { asOf: searchText(string), picks: shortListOf(integer({ from: 0 }), "positions") };
const countLimit = integer({ from: -1, to: INT_MAX }).default(-1);
const byteLimit = integer({ from: -1, unit: "bytes" }).default(-1);

function searchText(text: Schema<string>): Schema<string> {
  const wanted = `a text of at most ${LIMITS.searchCharsMax} characters`;
  return new Schema(wanted, (value) =>
    typeof value === "string" && value.length > LIMITS.searchCharsMax
      ? mustBe(wanted, value)
      : text.issueOf(value),
  );
}

function shortListOf<T>(item: Schema<T>, what: string): Schema<readonly T[]> {
  const list = listOf(item, what);
  const wanted = `a list of at most ${PATHS_MAX} ${what}`;
  return new Schema(wanted, (value) =>
    Array.isArray(value) && value.length > PATHS_MAX ? mustBe(wanted, value) : list.issueOf(value),
  );
}

const ages = shortListOf(
  strictOptions({ path: string.required(), ms: integer({ from: 1000 }).required() }),
  "thresholds",
);

/** The JSON bodies of the calls. */
export const ARGUMENTS = {
  path: strictOptions({ path }),
  paths: strictOptions({ paths: shortListOf(string, "paths").required() }),
  signIn: strictOptions({
    scheme: oneOf("digest", "sasl", "certificate", "none").required(),
    user: string.default(""),
    password: string.secret().default(""),
    path: znodePath.default("/"),
    earlierPath: znodePath,
  }),
  metrics: strictOptions({ after: integer({ from: 0 }).default(0) }),
  sessions: strictOptions({
    filter: searchText(string).default(""),
    order: oneOf(...SESSION_ORDERS).default("state"),
    direction: oneOf("ascending", "descending").default("descending"),
  }),
  session: strictOptions({ id: string.required() }),
  rule: strictOptions({ id: string.required() }),
  addRule: strictOptions({
    rule: string.required(),
    mode: oneOf("enforced", "report-only").default("enforced"),
    expiresInMs: integer({ from: 1000, to: 10 * 365 * 86_400_000 }),
    comment: string.default(""),
    force: boolean,
    /** The row of the top clients that the rule is meant for, and the further clients that its dialog has shown. */
    row: strictOptions({ address: string.required(), identity: string.required() }),
    shown: listOf(string, "clients"),
  }),
  enforceRule: strictOptions({ id: string.required(), force: boolean }),
  addresses: strictOptions({ ids: shortListOf(string, "session ids").required() }),
  applications: strictOptions({ path, waiting: ages, taken: ages, lastRun: ages }),
  deadLetters: strictOptions({
    path,
    page: integer({ from: 1 }).default(1),
    order: oneOf(...DEAD_LETTER_ORDERS).default("failed"),
    direction: oneOf("ascending", "descending").default("descending"),
  }),
  job: strictOptions({ path, id: string, key: nonEmptyString }),
  jobs: strictOptions({ path, state: oneOf("waiting", "delayed", "running"), after: string }),
  cancelJob: strictOptions({ path, id: string.required() }),
  rescheduleJob: strictOptions({
    path,
    id: string.required(),
    key: nonEmptyString.required(),
    delay: string.required(),
  }),
  pause: strictOptions({
    path,
    action: oneOf("pause", "resume").required(),
    shown: strictOptions({ pausedBy: string.required(), pausedAtMs: integer({ from: 0 }).required() }),
  }),
  repair: strictOptions({
    path,
    action: oneOf("retry", "discard").required(),
    ids: shortListOf(string, "ids").required(),
  }),
  changes: strictOptions({
    after: integer({ from: 0 }),
    path: znodePath,
    values: oneOf("omit", "include").default("omit"),
  }),
  history: strictOptions({ path, to: searchText(string).default("now") }),
  past: strictOptions({ path, at: searchText(string).required(), after: searchText(string) }),
  search: strictOptions({
    text: searchText(nonEmptyString).required(),
    scope: oneOf("names", "data").default("names"),
  }),
  create: strictOptions({
    path,
    data: base64,
    acl: acl.required(),
    mode: oneOf("persistent", "persistent-sequential", "container").default("persistent"),
  }),
  set: strictOptions({ ...seen, data: base64.orNull().required() }),
  setAcl: strictOptions({ ...seen, acl: acl.required() }),
  delete: strictOptions({ ...seen, scope: oneOf("znode", "subtree").default("znode") }),
  childRange: strictOptions({ path, cursor: string, filter: searchText(string).default("") }),
  copy: strictOptions({
    ...seen,
    destination: path,
    mode: oneOf("copy", "move").required(),
    run: oneOf("preview", "write").required(),
    acl,
    widening: string,
  }),
  restoreChoices: strictOptions({ path }),
  restorePlan: strictOptions({
    ...picked,
    path,
    scope: oneOf("znode", "subtree").required(),
    from: searchText(string),
    zxid: searchText(string),
    keepAcls: boolean,
  }),
  restore: strictOptions({
    ...picked,
    path,
    scope: oneOf("znode", "subtree").required(),
    from: searchText(string).required(),
    to: searchText(string).required(),
    zxid: searchText(string),
    fingerprint: string.required(),
    keepAcls: boolean,
    widenAcls: boolean,
  }),
  transferLeadership: strictOptions({ serverId: integer({ from: 0 }).required() }),
  setQuota: strictOptions({
    path,
    count: countLimit,
    bytes: byteLimit,
    countHardLimit: countLimit,
    byteHardLimit: byteLimit,
  }),
  importMark: strictOptions({ path, marker: oneOf("progress", "end").required() }),
  importWrites: strictOptions({
    znodes: shortListOf(
      strictOptions({
        path,
        data: string.orNull(),
        dataBase64: string,
        acl,
        version: integer({ from: -INT_MAX - 1, to: INT_MAX }),
        counter: integer({ from: 0, to: INT_MAX }),
        mode: oneOf("container", "ttl"),
        ttlMs: integer({ from: 1 }),
      }),
      "znodes",
    ).required(),
  }),
};
