// Every route that writes znodes from another source, crossed with every protection: what must ask, and what must not.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { parseExport } from "../../../src/actions/export/export-format.ts";
import { clientTarget } from "../../../src/actions/import/client-target.ts";
import { planImport } from "../../../src/actions/import/import-plan.ts";
import { addRule, removeRules } from "../../../src/actions/rules.ts";
import { undoExposure } from "../../../src/actions/undo/undo-exposure.ts";
import { PROGRAM } from "../../../src/cli/definitions/index.ts";
import type { CommandDefinition } from "../../../src/cli/frame/definition.ts";
import { COMMANDS } from "../../../src/cli/shell/command-table.ts";
import { runZkCli } from "../../../src/cli/shell/run-zk-cli.ts";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { type Client, CREATOR_ACL, digestAcl, formatAcl, op, parseAcl } from "../../../src/client/index.ts";
import { CALLS, STREAMS } from "../../../src/dashboard/calls.ts";
import { pageTarget, writeFromPage } from "../../../src/dashboard/shared/page-import.ts";
import type { StepLine } from "../../../src/protocol/history.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { NEVER_ABORTED as signal } from "../../support/clients/action-world.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";

const LOGIN = "root:s3cr3t";
const VALUE = "hunter2";
const OPEN = "world:anyone:cdrwa";
const PRIVATE = "auth::cdrwa";
const READ_ONLY = "auth::cdrwa,world:anyone:r";
const ROOT_ONLY = formatAcl(digestAcl("root", "s3cr3t"));
const WIDENING = /would be open to more clients than/;

let server: Awaited<ReturnType<typeof startWithDashboard>>;
let zk: Client;
let dashboard: DashboardCaller;
beforeAll(async () => {
  server = await startWithDashboard();
  zk = await server.client({ auth: [{ scheme: "digest", auth: LOGIN }] });
  await zk.setAcl("/", parseAcl("auth::cdrwa,world:anyone:cdrw"));
  dashboard = new DashboardCaller(server.port);
  await dashboard.signIn({ user: "root", password: "s3cr3t" });
});
afterAll(() => server[Symbol.asyncDispose]());

async function menagerie(line: string, ...answers: string[]): Promise<void> {
  const { code, err } = await runMenagerie(line.trim().split(/ +/), {
    variables: { MENAGERIE_SERVER: server.address, MENAGERIE_AUTH: LOGIN },
    prompt: async () => (answers.length > 0 ? async () => answers.shift()! : undefined),
  });
  if (code !== 0) throw new Error(err);
}

async function shell(line: string): Promise<void> {
  let err = "";
  const output = { out() {}, err: (text: string) => void (err += text) };
  const input = Readable.from([`addauth digest ${LOGIN}\n${line}\n`]);
  if (await runZkCli(["-server", server.address], {}, { input, output, isTerminal: false }))
    throw new Error(err);
}

/** What the user adds to a request. A `safe` one restricts the new znodes to the user. */
type Answer = "none" | "widen" | "safe";
const FLAGS = { none: "", widen: "--widen-acls", safe: `--acl ${PRIVATE}` };
const aclFor = (answer: Answer) => (answer === "safe" ? [PRIVATE] : undefined);

/** A route brings the data of `BASE/from/value` to `BASE/to/value`. */
interface Route {
  /** The command or call that writes. */
  readonly name: string;
  readonly kind: "copy" | "move" | "rename of a file" | "undo";
  run(base: string, answer: Answer, zxid: string): Promise<unknown>;
}

async function exported(base: string): Promise<string> {
  const file = join(directoryWith({}), "export.json");
  await menagerie(`export ${base}/from ${file}`);
  return file;
}

function dashboardCopy(mode: "copy" | "move"): Route["run"] {
  return async (base, answer) => {
    const path = `${base}/from/value`;
    const czxid = zxidText((await zk.exists(path))!.czxid);
    const request = { path, czxid, version: 0, destination: `${base}/to/value`, mode, acl: aclFor(answer) };
    const { widening } = (await dashboard.pieces("copy", { ...request, run: "preview" })).at(-1)!;
    await dashboard.pieces("copy", { ...request, run: "write", ...(answer === "widen" && { widening }) });
  };
}

async function dashboardRestore(request: object, widenAcls: boolean): Promise<void> {
  const { from, to, fingerprint } = (await dashboard.pieces("restorePlan", request))[0]!;
  await dashboard.pieces("restore", { ...request, from, to, fingerprint, widenAcls });
}

const ROUTES: Record<string, Route> = {
  copy: {
    name: "menagerie copy",
    kind: "copy",
    run: (base, answer) => menagerie(`copy ${base}/from/value ${base}/to/value ${FLAGS[answer]}`),
  },
  "copy --to-server": {
    name: "menagerie copy",
    kind: "copy",
    run: (base, answer) =>
      menagerie(
        `copy ${base}/from/value ${base}/to/value --to-server ${server.address} --to-auth ${LOGIN} ${FLAGS[answer]}`,
      ),
  },
  "copy below a chroot": {
    name: "menagerie copy",
    kind: "copy",
    run: (base, answer) =>
      menagerie(`copy /from/value /to/value --server ${server.address}${base} ${FLAGS[answer]}`),
  },
  move: {
    name: "menagerie move",
    kind: "move",
    run: (base, answer) => menagerie(`move ${base}/from/value ${base}/to/value ${FLAGS[answer]}`),
  },
  "import of a file": {
    name: "menagerie import",
    kind: "copy",
    run: async (base, answer) =>
      menagerie(`import ${await exported(base)} ${base}/to --keep-existing ${FLAGS[answer]}`),
  },
  "import --prune": {
    name: "menagerie import",
    kind: "rename of a file",
    run(base, answer) {
      const directory = directoryWith({ "from/zknode.data": "", "to/value": VALUE });
      return menagerie(`import ${directory} ${base} --keep-existing --prune --yes ${FLAGS[answer]}`);
    },
  },
  "undo of a move": {
    name: "menagerie undo",
    kind: "undo",
    run: (base, answer, zxid) => menagerie(`undo ${zxid} ${base} --yes ${FLAGS[answer]}`),
  },
  "the shell's import": {
    name: "shell import",
    kind: "copy",
    run: async (base, answer) => shell(`import ${await exported(base)} ${base}/to -k ${FLAGS[answer]}`),
  },
  "the shell's undo": {
    name: "shell undo",
    kind: "undo",
    run: (base, answer, zxid) => shell(`undo ${zxid} ${base} --yes ${FLAGS[answer]}`),
  },
  "the dashboard's copy": { name: "dashboard copy", kind: "copy", run: dashboardCopy("copy") },
  "the dashboard's move": { name: "dashboard copy", kind: "move", run: dashboardCopy("move") },
  "the dashboard's import": {
    name: "dashboard importWrite",
    kind: "copy",
    async run(base, answer) {
      const [call, root] = [dashboard.call.bind(dashboard), `${base}/to`];
      const file = parseExport(readFileSync(await exported(base), "utf8"), "export.json");
      const confirmWidening = answer === "widen" ? () => {} : undefined;
      const options = { root, existing: "keep", acl: aclFor(answer), confirmWidening, signal } as const;
      await writeFromPage(call, root, await planImport(pageTarget(call), file, options), { signal });
    },
  },
  "the dashboard's undo": {
    name: "dashboard restore",
    kind: "undo",
    run: (path, answer, zxid) => dashboardRestore({ path, scope: "subtree", zxid }, answer === "widen"),
  },
};

interface Situation {
  /** The ACLs of the source's parent, of the destination's parent and of the source. They are open by default. */
  readonly from?: string;
  readonly to?: string;
  readonly value?: string;
  /** Rules for paths below the base. */
  readonly rules?: readonly string[];
  /** The kinds of route that must ask. No other may. */
  readonly asks: readonly Route["kind"][];
}

const ALL = ["copy", "move", "rename of a file", "undo"] as const;
/** A file has no ACL, so it gets that of its new parent. */
const WITH_ACLS = ["copy", "move", "undo"] as const;
const [BILLING, SEARCH] = ["sasl:billing", "sasl:search"];

const SITUATIONS: Record<string, Situation> = {
  "in an open tree": { asks: [] },
  "below a private parent": { to: PRIVATE, asks: WITH_ACLS },
  "below a read-only parent": { to: READ_ONLY, asks: WITH_ACLS },
  "with ADMIN below a private parent": { to: PRIVATE, value: `${PRIVATE},ip:192.0.2.2:a`, asks: WITH_ACLS },
  "between parents that are equally private": { from: PRIVATE, to: PRIVATE, asks: [] },
  "of a private znode below a private parent": { to: PRIVATE, value: PRIVATE, asks: [] },
  "of a private znode below an open parent": { value: PRIVATE, asks: ["rename of a file"] },
  "out of a read= rule": { rules: [`/from read=${BILLING}`], asks: ALL },
  "out of a read= rule of its own": { rules: [`/from/value read=${BILLING}`], asks: ALL },
  "into another team's read= rule": { rules: [`/from read=${BILLING}`, `/to read=${SEARCH}`], asks: ALL },
  "from a read= into a write= rule": { rules: [`/from read=${BILLING}`, `/to write=${BILLING}`], asks: ALL },
  "inside a read= rule": { rules: [` read=${BILLING}`], asks: [] },
  "into a read= rule": { rules: [`/to read=${BILLING}`], asks: [] },
  "into a read= rule below a private parent": { to: PRIVATE, rules: [`/to/value read=${BILLING}`], asks: [] },
  "below a private parent in a read= rule": { to: PRIVATE, rules: [` read=${BILLING}`], asks: WITH_ACLS },
  "out of a write= rule": { rules: [`/from write=${BILLING}`], asks: ["move", "rename of a file", "undo"] },
  "into an equal write= rule": { rules: [`/from write=${BILLING}`, `/to write=${BILLING}`], asks: [] },
  "into a write= rule below a read-only parent": {
    to: READ_ONLY,
    rules: [`/to/value write=${BILLING}`],
    asks: [],
  },
  "into a write= rule below a private parent": {
    to: PRIVATE,
    rules: [`/to/value write=${BILLING}`],
    asks: WITH_ACLS,
  },
};

let bases = 0;

/** For an undo, the value was moved to its source by the txn `zxid`, when both parents had the source's ACL. */
async function arrange(
  { from = OPEN, to = OPEN, value = OPEN, rules = [] }: Situation,
  kind: Route["kind"] = "copy",
) {
  const base = `/case-${bases++}`;
  const znode = { data: VALUE, acl: parseAcl(value) };
  await zk.multi([
    op.create(base),
    ...["from", "to"].map((name) => op.create(`${base}/${name}`, { acl: parseAcl(from) })),
  ]);
  if (kind === "undo") await zk.create(`${base}/to/value`, znode);
  await zk.multi([
    op.create(`${base}/from/value`, znode),
    ...(kind === "undo" ? [op.delete(`${base}/to/value`)] : []),
  ]);
  const zxid = zxidText(zk.lastZxid);
  if (to !== from) await zk.setAcl(`${base}/to`, parseAcl(to));
  for (const rule of rules) {
    const id = await addRule(zk, { rule: `subtree ${base}${rule}` });
    onTestFinished(async () => void (await removeRules(zk, [id])));
  }
  return { base, zxid, target: `${base}/to/value` };
}

const textAt = async (path: string) => Buffer.from((await zk.get(path)).data!).toString();
const aclAt = async (path: string) => formatAcl((await zk.getAcl(path)).acl);

describe.each(Object.entries(ROUTES))("%s", (_, { name, kind, run }) => {
  test.each(Object.entries(SITUATIONS))("%s", async (_, situation) => {
    const { base, zxid, target } = await arrange(situation, kind);
    const asks = situation.asks.includes(kind);
    if (asks) {
      await expect(run(base, "none", zxid)).rejects.toThrow(WIDENING);
      expect([await zk.exists(target), await textAt(`${base}/from/value`)]).toEqual([null, VALUE]);
    }
    await run(base, asks ? "widen" : "none", zxid);
    expect(await textAt(target)).toBe(VALUE);
  });

  if (kind === "move" || kind === "undo") return;
  test.each(["out of a read= rule", "below a private parent"])("has a safe answer %s", async (situation) => {
    const { base, zxid, target } = await arrange(SITUATIONS[situation]!);
    // The file includes the parent, whose ACL would not change if it existed.
    if (name.includes("import") && kind === "copy" && situation.includes("rule"))
      await zk.delete(`${base}/to`);
    await run(base, "safe", zxid);
    expect([await textAt(target), await aclAt(target)]).toEqual([VALUE, ROOT_ONLY]);
  });
});

test.each([
  ["--acl world:anyone:r", "another ACL"],
  ["--overwrite", "an existing znode"],
])("with %s, a private value is not published through %s", async (flag) => {
  const { base, target } = await arrange({ asks: [], value: PRIVATE });
  if (flag === "--overwrite") await zk.create(target, { acl: parseAcl(`${PRIVATE},ip:192.0.2.2:a`) });
  await expect(menagerie(`copy ${base}/from/value ${target} ${flag}`)).rejects.toThrow(WIDENING);
});

test("the root of a chroot counts as an ancestor, and the real root does not", async () => {
  const { base } = await arrange({ asks: [], to: PRIVATE });
  const file = await exported(base);
  await expect(menagerie(`import ${file} /new --server ${server.address}${base}/to`)).rejects.toThrow(
    WIDENING,
  );
  await menagerie(`import ${file} ${base}-new`);
});

test.each(["copy", "move"])("%s asks at a terminal, but not in a dry run", async (command) => {
  const { base, target } = await arrange({ asks: [], to: PRIVATE });
  const line = `${command} ${base}/from/value ${target}`;
  await expect(menagerie(`${line} --dry-run`, "y")).rejects.toThrow("--widen-acls");
  await expect(menagerie(line, "n")).rejects.toThrow("Nothing was");
  expect(await zk.exists(target)).toBeNull();
  await menagerie(line, "y");
  expect(await textAt(target)).toBe(VALUE);
});

test("a confirmation in the dashboard holds only for what the preview has said", async () => {
  const { base, target: destination } = await arrange({ asks: [], to: PRIVATE });
  const path = `${base}/from/value`;
  const request = {
    path,
    czxid: zxidText((await zk.exists(path))!.czxid),
    version: 0,
    destination,
    mode: "copy",
  };
  const { widening } = (await dashboard.pieces("copy", { ...request, run: "preview" })).at(-1)!;
  await zk.create(`${path}/late`);
  await expect(dashboard.pieces("copy", { ...request, run: "write", widening })).rejects.toThrow("/late");
});

describe.each<[string, (path: string, from: string, keepAcls: boolean) => Promise<void>]>([
  [
    "menagerie",
    (path, from, keeps) => menagerie(`undo ${path} --from ${from} --yes ${keeps ? "--keep-acls" : ""}`),
  ],
  [
    "the shell",
    (path, from, keeps) => shell(`undo ${path} --from ${from} --yes ${keeps ? "--keep-acls" : ""}`),
  ],
  [
    "the dashboard",
    (path, from, keepAcls) => dashboardRestore({ path, scope: "znode", from, keepAcls }, false),
  ],
])("an earlier value in %s", (_, undo) => {
  async function changed(value: string, acl: string): Promise<[path: string, from: string]> {
    const { base, zxid } = await arrange({ asks: [], value });
    const path = `${base}/from/value`;
    await zk.set(path, "new");
    await zk.setAcl(path, parseAcl(acl));
    return [path, zxid];
  }

  test("returns under the present ACL", async () => {
    const [path, from] = await changed(OPEN, PRIVATE);
    await expect(undo(path, from, false)).rejects.toThrow(WIDENING);
    await undo(path, from, true);
    expect([await textAt(path), await aclAt(path)]).toEqual([VALUE, ROOT_ONLY]);
  });

  test("does not return under a present ACL with a reader that it never had", async () => {
    const [path, from] = await changed(`${PRIVATE},ip:192.0.2.1:r`, `${PRIVATE},ip:192.0.2.2:r`);
    await expect(undo(path, from, true)).rejects.toThrow(WIDENING);
    expect(await textAt(path)).toBe("new");
  });
});

test("a team's subtree returns below a read-only parent without a question", async () => {
  const { base } = await arrange({ asks: [], rules: [`/from read=${BILLING}`] });
  await menagerie(`delete -R ${base}/from`);
  await zk.setAcl(base, CREATOR_ACL);
  await menagerie(`undo ${base}/from --yes`);
  expect(await textAt(`${base}/from/value`)).toBe(VALUE);
});

describe.each<[string, (base: string, from: string, widens: boolean) => Promise<void>]>([
  [
    "undo",
    (base, from, widens) => menagerie(`undo --from ${from} ${base} --yes ${widens ? FLAGS.widen : ""}`),
  ],
  ["the dashboard", (path, from, widens) => dashboardRestore({ path, scope: "subtree", from }, widens)],
])("a value from under a rule that has been removed, in %s", (_, undo) => {
  const READ = `/from read=${BILLING}`;
  test.each([
    ["a deleted subtree", "delete -R BASE/from", READ, [], true],
    ["a replaced value", "set BASE/from/value public", READ, [], true],
    ["a blocked subtree", "delete -R BASE/from", "/from block", [], true],
    ["a wider rule remains", "delete -R BASE/from", READ, [" read=ip:127.0.0.1"], true],
    ["another rule has taken over", "delete -R BASE/from", READ, ["/from read=sasl:next"], false],
    ["a write= rule", "delete -R BASE/from", `/from write=${BILLING}`, [], false],
    ["the rule of another subtree", "delete -R BASE/from", `/to read=${BILLING}`, [], false],
  ])("%s", async (_, change, removed, added, asks) => {
    const { base } = await arrange({ asks: [] });
    const id = await addRule(zk, { rule: `subtree ${base}${removed}` });
    const from = zxidText(zk.lastZxid);
    await menagerie(change.replace("BASE", base));
    await removeRules(zk, [id]);
    for (const rule of added) {
      const next = await addRule(zk, { rule: `subtree ${base}${rule}` });
      onTestFinished(async () => void (await removeRules(zk, [next])));
    }
    if (asks) await expect(undo(base, from, false)).rejects.toThrow(`the removed rule ${id} restricts`);
    await undo(base, from, asks);
    expect(await textAt(`${base}/from/value`)).toBe(VALUE);
  });
});

test("the check works for a team that may read neither its parent nor another team's subtree", async () => {
  const { base } = await arrange({ asks: [], rules: [`/from read=${BILLING}`, "/to read=ip:127.0.0.1"] });
  await zk.delete(`${base}/to`);
  const zxid = zxidText(zk.lastZxid);
  await zk.setAcl(base, parseAcl(`${PRIVATE},world:anyone:c`));
  const [plan] = await dashboard.pieces("restorePlan", { path: `${base}/to`, scope: "znode", zxid });
  const steps = plan!.steps as StepLine[];
  const team = await server.client();
  const range = { type: "range", from: plan!.from, to: plan!.to } as const;
  const widening = await undoExposure(team, { steps, range }, (query) => sendHistoryQuery(team, query));
  expect([steps.length, widening]).toEqual([1, undefined]);
  const file = { root: `${base}/from`, znodes: [{ path: "", data: VALUE }] };
  await expect(
    planImport(clientTarget(team), file, { root: `${base}/to`, existing: "keep", signal }),
  ).rejects.toThrow(WIDENING);
});

/**
 * The commands and calls that write no znode from another one, from a file of znodes or from history. A restore is meant
 * to bring the old ACLs back, and the repair of a dead letter keeps the ACL of its job.
 */
const OTHERS: Record<string, string> = {
  menagerie: `get set edit create delete ls tree du find stat watch acl acl:get acl:set export cli lock elect once
    history diff server ensemble check init apply proxy status top sessions sessions:list sessions:show
    sessions:end doctor dashboard apps apps:dead apps:retry apps:discard apps:pause apps:resume backup
    backup:list backup:verify restore leader leader:transfer rollout migrate migrate:plan migrate:run
    member member:list member:add member:promote member:remove member:replace init-admin certs
    certs:init certs:server certs:client certs:renew certs:revoke certs:list passwd rule rule:add
    rule:replace rule:list rule:enforce rule:remove rule:suggest log snapshot recover purge initialize
    toolkit completion version apps:jobs apps:find apps:cancel apps:reschedule`,
  shell: `addWatch addauth close config connect create delete deleteall delquota exit get getAcl
    getAllChildrenNumber getEphemerals history listquota ls printwatches quit reconfig redo
    removewatches set setAcl setquota stat sync version whoami ls2 rmr diff du export find help redact
    tree watch`,
  dashboard: `about signIn signOut overview metrics settings sessions session addresses disconnected watchers
    traffic endSession rules addRule enforceRule removeRule applicationsAt deadLetters deadLetterIds
    repair pause changes stats read znode count quota history deleted versions childRows past create set
    setAcl setQuota transferLeadership importInspect importSurroundings importTrial importBegin
    importMark children applications search usage export childRange restoreChoices restorePlan
    aclWarning setAclOfSubtree delete
    job jobs cancelJob rescheduleJob`,
  http: `get:/v1/znodes get:/v1/znodes/{path} put:/v1/znodes/{path} post:/v1/znodes/{path}
    delete:/v1/znodes/{path} post:/v1/multi post:/v1/leases get:/v1/leases/{lease}
    put:/v1/leases/{lease} delete:/v1/leases/{lease} get:/v1/watch get:/v1/history/{ask}
    get:/v1/openapi.json`,
};

function namesBelow({ subcommands = [] }: CommandDefinition, prefix = ""): string[] {
  return subcommands.flatMap((each) => [prefix + each.name, ...namesBelow(each, `${prefix}${each.name}:`)]);
}

test("every command and call has a route in the table, or is listed as writing from no other source", async () => {
  const { paths } = (await (await fetch(`http://127.0.0.1:${server.port}/v1/openapi.json`)).json()) as {
    paths: object;
  };
  const existing = Object.entries({
    menagerie: namesBelow(PROGRAM),
    shell: COMMANDS.map(({ name }) => name),
    dashboard: Object.keys({ ...CALLS, ...STREAMS }),
    http: Object.entries(paths).flatMap(([path, methods]) =>
      Object.keys(methods)
        .filter((key) => key !== "parameters")
        .map((method) => `${method}:${path}`),
    ),
  }).flatMap(([frontEnd, names]) => names.map((name) => `${frontEnd} ${name}`));
  const known = new Set([
    ...Object.values(ROUTES).map(({ name }) => name),
    ...Object.entries(OTHERS).flatMap(([frontEnd, names]) =>
      names.split(/\s+/).map((name) => `${frontEnd} ${name}`),
    ),
  ]);
  expect([...known.symmetricDifference(new Set(existing))]).toEqual([]);
});
