import { clientTarget } from "../actions/import/client-target.ts";
import { enforceRule, removeRules } from "../actions/rules.ts";
import { wallMs } from "../base/real-time.ts";
import { MENAGERIE_VERSION } from "../base/version.ts";
import type { Client } from "../client/index.ts";
import { ARGUMENTS } from "./call-arguments.ts";
import { CallRejectedError } from "./failure.ts";
import { LIMITS } from "./limits.ts";
import { addRuleOfPage, readRulesPage } from "./rule-calls.ts";
import type { Services } from "./services.ts";
import { endSession, readableBy, readNamedTraffic, viewOf } from "./session-calls.ts";
import type { Answers, DashboardUser, Pieces } from "./shared/api.ts";
import type { Caller } from "./site.ts";
import { readChildRange, readChildRows } from "./tree/children.ts";
import { copyOrMove } from "./tree/copy.ts";
import { readDeletedChildren, readHistorical, readStops, readVersions } from "./tree/historical.ts";
import { readQuota, writeQuota } from "./tree/quotas.ts";
import { readChildren, readMany, readStats, readZnode, statOf } from "./tree/reads.ts";
import { previewRestore, restore } from "./tree/restore.ts";
import { search } from "./tree/search.ts";
import { exportSubtree, importBatch } from "./tree/transfer.ts";
import { aclOf, bytesOf, checkUnchanged, deleteZnodes, setAclOfSubtree } from "./tree/writes.ts";

/** One call of a page. */
export interface PageCall extends Services {
  readonly caller: Caller;
  readonly token: string;
  readonly operator: DashboardUser | null;
  readonly isLocal: boolean;
  /** The body, checked against one of {@link ARGUMENTS}. */
  provided<T>(table: { read(value: never, call: string): T }): T;
  /** The visitor's session. It is only opened for calls that need it. */
  client(): Promise<Client>;
}

/** The calls that need no sign-in. Every other call does, so a new call is closed until it is listed here. */
export const OPEN_CALLS: ReadonlySet<string> = new Set<keyof Answers | keyof Pieces>([
  "about",
  "signIn",
  "signOut",
  "overview",
  "metrics",
  "settings",
  "sessions",
  "session",
  "addresses",
  "traffic",
  "rules",
  "changes",
  "stats",
  "read",
  "znode",
  "count",
  "quota",
  "history",
  "past",
  "versions",
  "deleted",
  "children",
  "childRange",
  "childRows",
  "search",
  "export",
]);

/** The calls with a single response. */
export const CALLS: { readonly [Name in keyof Answers]: (call: PageCall) => Promise<Answers[Name]> } = {
  async about({ site: { isEmbedded, isReadOnly }, caller: { hasCertificate }, operator, isLocal }) {
    return { version: MENAGERIE_VERSION, isEmbedded, isReadOnly, hasCertificate, isLocal, operator };
  },
  async signIn({ signIn, caller, provided, isLocal }) {
    return { token: await signIn.attempt(caller, provided(ARGUMENTS.signIn), isLocal) };
  },
  async signOut({ visitors, token }) {
    await visitors.signOut(token);
    return null;
  },

  overview: ({ ensemble }) => ensemble.overview(),
  async metrics({ ensemble, provided }) {
    const { after } = provided(ARGUMENTS.metrics);
    return {
      members: (await ensemble.monitors()).map((monitor) => monitor.loadSamples(after)),
      time: wallMs(),
    };
  },
  settings: ({ settings }) => settings(),
  sessions({ sessions, site, provided, client }) {
    const { filter, order, direction } = provided(ARGUMENTS.sessions);
    return sessions.list(filter, readableBy(client), order, direction === "descending", () =>
      viewOf(site, client),
    );
  },
  session: ({ sessions, site, provided, client }) =>
    sessions.detail(provided(ARGUMENTS.session).id, readableBy(client), () => viewOf(site, client)),
  addresses: ({ sessions, provided, client }) =>
    sessions.addresses(provided(ARGUMENTS.addresses).ids, readableBy(client)),
  traffic: (call) => readNamedTraffic(call, call.client),
  endSession: async ({ caller, client, provided }) =>
    endSession(caller, await client(), provided(ARGUMENTS.session).id),
  rules: readRulesPage,
  addRule: addRuleOfPage,
  enforceRule: async ({ client, provided }) => enforceRule(await client(), provided(ARGUMENTS.rule).id),
  async removeRule({ client, provided }) {
    await removeRules(await client(), [provided(ARGUMENTS.rule).id]);
    return null;
  },
  async changes({ site, provided, client }) {
    const { after, path, values } = provided(ARGUMENTS.changes);
    const { changes, cursor, hasGap } = await site.changes(await client(), after, values === "include");
    const wanted = path === undefined ? changes : changes.filter((change) => change.path === path);
    return {
      changes: wanted.slice(-LIMITS.changesMax),
      cursor,
      hasGap: hasGap || wanted.length > LIMITS.changesMax,
    };
  },

  stats: async ({ client, provided }) => readStats(await client(), provided(ARGUMENTS.paths).paths),
  read: async ({ client, provided }) => readMany(await client(), provided(ARGUMENTS.paths).paths),
  znode: async ({ client, provided }) => readZnode(await client(), provided(ARGUMENTS.path).path),
  count: async ({ client, provided }) => (await client()).countDescendants(provided(ARGUMENTS.path).path),
  quota: async ({ client, provided }) => readQuota(await client(), provided(ARGUMENTS.path).path),
  async history({ client, provided }) {
    const { path, to } = provided(ARGUMENTS.history);
    return readStops(await client(), path, to);
  },
  deleted: async ({ client, provided }) => readDeletedChildren(await client(), provided(ARGUMENTS.path).path),
  async versions({ client, provided }) {
    const { path, to } = provided(ARGUMENTS.history);
    return readVersions(await client(), path, to);
  },
  childRows: async ({ client, provided }) => readChildRows(await client(), provided(ARGUMENTS.paths).paths),
  async past({ client, provided }) {
    const { path, at, after } = provided(ARGUMENTS.past);
    return readHistorical(await client(), path, at, after);
  },

  async create({ client, provided }) {
    const { path, data, acl, mode } = provided(ARGUMENTS.create);
    const created = await (await client()).create(path, {
      data: bytesOf(data, path),
      acl: aclOf(acl, path),
      mode,
    });
    return { path: created.path };
  },
  async set(call) {
    const [client, { data, ...seen }] = [await call.client(), call.provided(ARGUMENTS.set)];
    await checkUnchanged(client, seen, "version");
    const bytes = data === null ? null : bytesOf(data, seen.path);
    return statOf(await client.set(seen.path, bytes, { version: seen.version }));
  },
  async setAcl(call) {
    const [client, { acl, ...seen }] = [await call.client(), call.provided(ARGUMENTS.setAcl)];
    await checkUnchanged(client, seen, "aversion");
    return statOf(await client.setAcl(seen.path, aclOf(acl, seen.path), { aversion: seen.version }));
  },
  async setQuota({ client, provided }) {
    const { path, ...limits } = provided(ARGUMENTS.setQuota);
    await writeQuota(await client(), path, limits);
    return null;
  },
  async transferLeadership({ caller, client, provided }) {
    const { serverId } = provided(ARGUMENTS.transferLeadership);
    if (caller.transferLeadership === undefined)
      throw new CallRejectedError(
        "UNAVAILABLE",
        "Use a server's own dashboard, or `menagerie leader transfer`.",
      );
    const result = await caller.transferLeadership(await client(), serverId);
    if (result === undefined)
      throw new CallRejectedError(
        "NOAUTH",
        "Sign in as a user who has all permissions on /. From another machine, world:anyone is not enough.",
      );
    if (result.outcome === "rejected" || result.outcome === "failed")
      throw new CallRejectedError("NOTTRANSFERRED", `The transfer did not succeed: ${result.message}.`);
    return { leader: result.leader ?? null, message: result.message };
  },
  import: async ({ client, provided }) => importBatch(await client(), provided(ARGUMENTS.import)),
  importInspect: async ({ client, provided }) =>
    clientTarget(await client()).inspect(provided(ARGUMENTS.importWrites).znodes),
  importTrial: async ({ client, provided }) =>
    clientTarget(await client()).trial(provided(ARGUMENTS.importWrites).znodes),
  importWrite: async ({ client, provided }) =>
    clientTarget(await client()).write(provided(ARGUMENTS.importWrites).znodes),
};

/** The calls whose response is streamed. */
export const STREAMS: {
  readonly [Name in keyof Pieces]: (call: PageCall, client: Client) => AsyncIterable<Pieces[Name]>;
} = {
  children: ({ provided }, client) => readChildren(client, provided(ARGUMENTS.path).path),
  search({ provided, limitWalks }, client) {
    const { text, scope } = provided(ARGUMENTS.search);
    return limitWalks(search(client, text, scope));
  },
  export: ({ provided, limitWalks }, client) =>
    limitWalks(exportSubtree(client, provided(ARGUMENTS.path).path)),
  childRange({ provided, limitWalks }, client) {
    const query = provided(ARGUMENTS.childRange);
    return query.filter === "" ? readChildRange(client, query) : limitWalks(readChildRange(client, query));
  },
  copy: ({ provided, limitWalks }, client) => limitWalks(copyOrMove(client, provided(ARGUMENTS.copy))),
  restorePlan: ({ provided, limitWalks }, client) =>
    limitWalks(previewRestore(client, provided(ARGUMENTS.restorePlan))),
  restore: ({ provided, limitWalks }, client) => limitWalks(restore(client, provided(ARGUMENTS.restore))),
  setAclOfSubtree({ provided, limitWalks }, client) {
    const { acl, ...seen } = provided(ARGUMENTS.setAcl);
    return limitWalks(setAclOfSubtree(client, seen, acl));
  },
  delete({ provided, limitWalks }, client) {
    const { scope, ...seen } = provided(ARGUMENTS.delete);
    return limitWalks(deleteZnodes(client, seen, scope));
  },
};
