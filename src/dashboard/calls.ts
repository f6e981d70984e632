import { clientTarget } from "../actions/import/client-target.ts";
import { mark } from "../actions/operation.ts";
import { removeRules } from "../actions/rules.ts";
import { openRootWarning } from "../actions/set-acl.ts";
import { measureUsage } from "../actions/usage.ts";
import { wallMs } from "../base/real-time.ts";
import { MENAGERIE_VERSION } from "../base/version.ts";
import type { Client } from "../client/index.ts";
import {
  cancelJob,
  findJob,
  listJobs,
  pauseOrResume,
  readApplicationsAt,
  readDeadLetterIds,
  readDeadLetters,
  repairDeadLetters,
  rescheduleJob,
  searchOfPage,
} from "./application-calls.ts";
import { ARGUMENTS } from "./call-arguments.ts";
import { CallRejectedError } from "./failure.ts";
import { LIMITS } from "./limits.ts";
import { addRuleOfPage, enforceRuleOfPage, readRulesPage } from "./rule-calls.ts";
import type { PageCall } from "./services.ts";
import { endSession, readableBy, readNamedTraffic, viewOf } from "./session-calls.ts";
import type { Pieces, Responses } from "./shared/api.ts";
import { readChildRange, readChildRows } from "./tree/children.ts";
import { copyOrMove } from "./tree/copy.ts";
import { readDeletedChildren, readHistorical, readStops, readVersions } from "./tree/historical.ts";
import { readQuota, writeQuota } from "./tree/quotas.ts";
import { readChildren, readMany, readStats, readZnode, statOf } from "./tree/reads.ts";
import { previewRestore, restore } from "./tree/restore.ts";
import { restoreChoices } from "./tree/restore-choices.ts";
import { search } from "./tree/search.ts";
import { beginImport, exportSubtree } from "./tree/transfer.ts";
import { withProgress } from "./tree/with-progress.ts";
import { aclOf, bytesOf, checkUnchanged, deleteZnodes, setAclOfSubtree } from "./tree/writes.ts";

/** The calls that need no sign-in. Every other call does, so a new call is closed until it is listed here. */
export const OPEN_CALLS: ReadonlySet<string> = new Set<keyof Responses | keyof Pieces>([
  "about",
  "signIn",
  "signOut",
  "overview",
  "metrics",
  "settings",
  "sessions",
  "session",
  "addresses",
  "disconnected",
  "watchers",
  "traffic",
  "rules",
  "applications",
  "applicationsAt",
  "deadLetters",
  "job",
  "jobs",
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
  "usage",
  "export",
]);

/** The calls with a single response. */
export const CALLS: { readonly [Name in keyof Responses]: (call: PageCall) => Promise<Responses[Name]> } = {
  async about({ site: { isEmbedded, isReadOnly }, caller: { hasCertificate }, operator, isLocal }) {
    return { version: MENAGERIE_VERSION, isEmbedded, isReadOnly, hasCertificate, isLocal, operator };
  },
  async signIn({ signIn, caller, validate, isLocal }) {
    return { token: await signIn.attempt(caller, validate(ARGUMENTS.signIn), isLocal) };
  },
  async signOut({ visitors, token }) {
    await visitors.signOut(token);
    return null;
  },

  overview: ({ ensemble }) => ensemble.overview(),
  async metrics({ ensemble, validate }) {
    const { after } = validate(ARGUMENTS.metrics);
    return {
      members: (await ensemble.monitors()).map((monitor) => monitor.loadSamples(after)),
      time: wallMs(),
    };
  },
  settings: ({ settings }) => settings(),
  sessions({ sessions, site, validate, client }) {
    const { filter, order, direction } = validate(ARGUMENTS.sessions);
    return sessions.list(filter, readableBy(client), order, direction === "descending", () =>
      viewOf(site, client),
    );
  },
  session: ({ sessions, site, validate, client }) =>
    sessions.detail(validate(ARGUMENTS.session).id, readableBy(client), () => viewOf(site, client)),
  addresses: ({ sessions, site, validate, client }) =>
    sessions.addresses(validate(ARGUMENTS.addresses).ids, readableBy(client), () => viewOf(site, client)),
  disconnected: ({ sessions, validate }) => sessions.disconnected(validate(ARGUMENTS.addresses).ids),
  watchers: ({ sessions, validate, client }) =>
    sessions.watchers(validate(ARGUMENTS.path).path, readableBy(client)),
  traffic: readNamedTraffic,
  endSession: async ({ caller, client, validate }) =>
    endSession(caller, await client(), validate(ARGUMENTS.session).id),
  rules: readRulesPage,
  addRule: addRuleOfPage,
  enforceRule: enforceRuleOfPage,
  async removeRule({ client, validate }) {
    await removeRules(await client(), [validate(ARGUMENTS.rule).id]);
    return null;
  },
  applicationsAt: readApplicationsAt,
  deadLetters: readDeadLetters,
  deadLetterIds: readDeadLetterIds,
  repair: repairDeadLetters,
  job: findJob,
  jobs: listJobs,
  cancelJob,
  rescheduleJob,
  pause: pauseOrResume,
  async changes({ site, validate, client }) {
    const { after, path, values } = validate(ARGUMENTS.changes);
    const page = await site.changes(await client(), after, values === "include");
    const { changes, cursor, hasGap, hidesOlder } = page;
    const wanted = path === undefined ? changes : changes.filter((change) => change.path === path);
    return {
      changes: wanted.slice(-LIMITS.changesMax),
      cursor,
      hasGap: hasGap || wanted.length > LIMITS.changesMax,
      hidesOlder,
    };
  },

  stats: async ({ client, validate }) => readStats(await client(), validate(ARGUMENTS.paths).paths),
  read: async ({ client, validate }) => readMany(await client(), validate(ARGUMENTS.paths).paths),
  async znode({ client, validate, signIn, caller, token }) {
    const session = await client();
    const { path } = validate(ARGUMENTS.path);
    const znode = await readZnode(session, path);
    await signIn.confirmAt(caller, token, path);
    return znode;
  },
  count: async ({ client, validate }) => (await client()).countDescendants(validate(ARGUMENTS.path).path),
  quota: async ({ client, validate }) => readQuota(await client(), validate(ARGUMENTS.path).path),
  aclWarning: async ({ client }) => (await openRootWarning(await client())) ?? null,
  async history({ client, validate, work }) {
    const { path, to } = validate(ARGUMENTS.history);
    return readStops(await client(), path, to, work);
  },
  deleted: async ({ client, validate, work }) =>
    readDeletedChildren(await client(), validate(ARGUMENTS.path).path, work),
  async versions({ client, validate, work }) {
    const { path, to } = validate(ARGUMENTS.history);
    return readVersions(await client(), path, to, work);
  },
  childRows: async ({ client, validate }) => readChildRows(await client(), validate(ARGUMENTS.paths).paths),
  async past({ client, validate, work }) {
    const { path, at, after } = validate(ARGUMENTS.past);
    return readHistorical(await client(), path, at, after, work);
  },

  async create({ client, validate }) {
    const { path, data, acl, mode } = validate(ARGUMENTS.create);
    const created = await (await client()).create(path, {
      data: bytesOf(data, path),
      acl: aclOf(acl, path),
      mode,
    });
    return { path: created.path };
  },
  async set(call) {
    const client = await call.client();
    const { data, ...seen } = call.validate(ARGUMENTS.set);
    await checkUnchanged(client, seen, "version");
    const bytes = data === null ? null : bytesOf(data, seen.path);
    return statOf(await client.set(seen.path, bytes, { version: seen.version }));
  },
  async setAcl(call) {
    const client = await call.client();
    const { acl, ...seen } = call.validate(ARGUMENTS.setAcl);
    await checkUnchanged(client, seen, "aversion");
    return statOf(await client.setAcl(seen.path, aclOf(acl, seen.path), { aversion: seen.version }));
  },
  async setQuota({ client, validate }) {
    const { path, ...limits } = validate(ARGUMENTS.setQuota);
    await writeQuota(await client(), path, limits);
    return null;
  },
  async transferLeadership({ caller, client, validate }) {
    const { serverId } = validate(ARGUMENTS.transferLeadership);
    if (caller.transferLeadership === undefined)
      throw new CallRejectedError(
        "UNAVAILABLE",
        "Use a server's own dashboard, or `menagerie leader transfer`.",
      );
    const result = await caller.transferLeadership(await client(), serverId);
    if (result === undefined)
      throw new CallRejectedError(
        "NOAUTH",
        "Sign in as a user who has all permissions on /. world:anyone counts only with admin.trustLocalCallers, for a local browser.",
      );
    if (result.outcome === "rejected" || result.outcome === "failed")
      throw new CallRejectedError("NOTTRANSFERRED", `The transfer did not succeed: ${result.message}.`);
    return { leader: result.leader ?? null, message: result.message };
  },
  importInspect: async ({ client, validate }) =>
    clientTarget(await client()).inspect(validate(ARGUMENTS.importWrites).znodes),
  importSurroundings: async ({ client, validate }) =>
    clientTarget(await client()).surroundings(validate(ARGUMENTS.path).path),
  importTrial: async ({ client, validate }) =>
    clientTarget(await client()).trial(validate(ARGUMENTS.importWrites).znodes),
  importBegin: async ({ client, validate }) => beginImport(await client(), validate(ARGUMENTS.path).path),
  async importMark({ client, validate }) {
    const { path, marker } = validate(ARGUMENTS.importMark);
    await mark(await client(), path, marker);
    return null;
  },
  importWrite: async ({ client, validate }) =>
    clientTarget(await client()).write(validate(ARGUMENTS.importWrites).znodes),
};

/** The calls whose response is streamed. */
export const STREAMS: {
  readonly [Name in keyof Pieces]: (call: PageCall, client: Client) => AsyncIterable<Pieces[Name]>;
} = {
  children: ({ validate }, client) => readChildren(client, validate(ARGUMENTS.path).path),
  applications: searchOfPage,
  search({ validate, limitWalks }, client) {
    const { text, scope } = validate(ARGUMENTS.search);
    return limitWalks(search(client, text, scope));
  },
  usage({ validate, limitWalks, work }, client) {
    const { path } = validate(ARGUMENTS.path);
    return limitWalks(
      withProgress<Pieces["usage"]>(
        0,
        async (report, signal) => report(await measureUsage(client, path, { signal, onProgress: report })),
        work,
      ),
    );
  },
  export: ({ validate, limitWalks }, client) =>
    limitWalks(exportSubtree(client, validate(ARGUMENTS.path).path)),
  childRange({ validate, limitWalks }, client) {
    const query = validate(ARGUMENTS.childRange);
    return query.filter === "" ? readChildRange(client, query) : limitWalks(readChildRange(client, query));
  },
  copy: ({ validate, limitWalks, work }, client) =>
    limitWalks(copyOrMove(client, validate(ARGUMENTS.copy), work)),
  restoreChoices: ({ validate, limitWalks, work }, client) =>
    limitWalks(restoreChoices(client, validate(ARGUMENTS.restoreChoices).path, work)),
  restorePlan: ({ validate, limitWalks, work }, client) =>
    limitWalks(previewRestore(client, validate(ARGUMENTS.restorePlan), work)),
  restore: ({ validate, limitWalks, work }, client) =>
    limitWalks(restore(client, validate(ARGUMENTS.restore), work)),
  setAclOfSubtree({ validate, limitWalks, work }, client) {
    const { acl, ...seen } = validate(ARGUMENTS.setAcl);
    return limitWalks(setAclOfSubtree(client, seen, acl, work));
  },
  delete({ validate, limitWalks, work }, client) {
    const { scope, ...seen } = validate(ARGUMENTS.delete);
    return limitWalks(deleteZnodes(client, seen, scope, work));
  },
};
