// Every command and every call of the dashboard, on one wide tree with long names and values outside ASCII.

import { execFile } from "node:child_process";
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { PROGRAM } from "../../../src/cli/definitions/index.ts";
import type { CommandDefinition } from "../../../src/cli/frame/definition.ts";
import { connect } from "../../../src/client/index.ts";
import type { Pieces, Responses } from "../../../src/dashboard/shared/api.ts";
import { WorkerQueue } from "../../../src/recipes/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { runShell } from "../../support/cli/run-shell.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { IS_FULL_TIER, inFullTier } from "../../support/suites/tiers.ts";
import { until } from "../../support/until.ts";
import {
  ADMIN,
  addQueue,
  ELECTION,
  NAME,
  PATH,
  QUEUE,
  ROOT,
  SPLIT_CHARACTER,
  VALUE,
  VALUE_START,
  type WideTree,
  wideTree,
} from "../../support/wide-tree.ts";

type Case = () => Promise<unknown>;

/** These commands, with their subcommands, handle no znode of a user. */
const WITHOUT_ZNODES = "apply certs check init init-admin initialize leader member passwd rollout version";
/** These only start servers and relays, or need Apache's servers. */
const HOSTING = "dashboard ensemble migrate proxy server";
type CallWithoutZnodes =
  | "about"
  | "signIn"
  | "signOut"
  | "metrics"
  | "settings"
  | "disconnected"
  | "endSession"
  | "transferLeadership";

const BASE64 = Buffer.from(VALUE).toString("base64");
const LOCAL_ACL = "ip:127.0.0.1:cdrwa";

/** How many of the numbered children a text names. */
const childrenIn = (text: string): number => new Set(text.match(/节点-\d+/g)).size;

function whole(text: string): string {
  expect(SPLIT_CHARACTER.exec(text)?.[0], "a character is split").toBeUndefined();
  return text;
}

function commandsOn(tree: () => WideTree) {
  const run = (line: string, variables = {}) =>
    runMenagerie(line.split(" "), {
      variables: {
        MENAGERIE_SERVER: tree().address,
        MENAGERIE_AUTH: `${ADMIN.user}:${ADMIN.password}`,
        ...variables,
      },
    });
  async function ok(line: string, variables = {}, exitCode = 0): Promise<string> {
    const { code, out, err } = await run(line, variables);
    expect(code, err).toBe(exitCode);
    return whole(out);
  }
  /** For the commands that use the file descriptors or signals of their process. */
  function start(line: string, variables = {}) {
    const env = { ...process.env, MENAGERIE_SERVER: tree().address, ...variables };
    return promisify(execFile)(process.execPath, ["dist/bin/menagerie.js", ...line.split(" ")], {
      env,
      maxBuffer: 2 ** 26,
    });
  }
  const program = async (line: string, variables = {}) => whole((await start(line, variables)).stdout);
  return { run, ok, start, program };
}

function namesOf({ name, run, subcommands = [] }: CommandDefinition): string[] {
  return [...(run ? [name] : []), ...subcommands.flatMap(namesOf).map((each) => `${name} ${each}`)];
}

describe("a tree of 300 children", () => {
  const WIDTH = 300;
  const tree = wideTree(WIDTH);
  const { ok, start, program } = commandsOn(tree);
  let dir: string;
  let page: DashboardCaller;
  let pathCount = 0;

  beforeAll(async () => {
    dir = temporaryDirectory("wide");
    page = new DashboardCaller(tree().adminPort);
    await page.signIn(ADMIN);
    await ok(`backup ${dir}/备份 --data-dir ${tree().dataDir}`);
    await ok(`restore ${dir}/备份 --data-dir ${dir}/恢复`);
  });
  afterAll(() => rmSync(dir, { recursive: true }));

  const session = () => String(tree().zk.session!.id);
  const newPath = () => `/${NAME}-${pathCount++}`;
  const has = async (text: Promise<string>, part: string) => expect(await text).toContain(part);
  async function hasAll(text: Promise<string>): Promise<void> {
    expect(childrenIn(await text)).toBe(WIDTH - 1);
    expect((await text).includes(NAME)).toBe(true);
  }
  async function expectTreeAt(root: string): Promise<void> {
    expect(await tree().zk.countDescendants(root)).toBe(WIDTH);
    await has(ok(`get ${root}/${NAME}`), VALUE);
  }
  const expectGone = async (path: string) => expect(await tree().zk.exists(path)).toBeNull();
  /** Gives a case a path of its own, so that it changes nothing that the others read. */
  const withOwn =
    (prepare: (path: string) => Promise<unknown>) =>
    (use: (path: string) => Promise<unknown>): Case =>
    async () => {
      const path = newPath();
      await prepare(path);
      await use(path);
    };
  const withPath = withOwn(async () => {});
  const withZnode = withOwn((path) => tree().zk.create(path));
  const withCopy = withOwn((path) => ok(`copy ${ROOT} ${path}`));
  const withQueue = withOwn((path) => addQueue(tree().zk, path));
  function fileIn(dataDir: string, prefix: string): string {
    const folder = `${dataDir}/version-2`;
    return `${folder}/${readdirSync(folder).find((name) => name.startsWith(prefix))}`;
  }

  /** A key lists the commands that its case checks. */
  const COMMANDS: Record<string, Case> = {
    get: () => has(ok(`get ${PATH}`), VALUE),
    stat: () => has(ok(`stat ${PATH}`), `${Buffer.byteLength(VALUE)}`),
    async ls() {
      await hasAll(ok(`ls ${ROOT}`));
      await hasAll(ok(`ls ${ROOT} --data-dir ${tree().dataDir}`));
    },
    tree: () => hasAll(ok(`tree ${ROOT} --stat`)),
    find: () => hasAll(ok(`find ${ROOT}`)),
    du: () => has(ok(`du ${ROOT}`), ROOT),
    export: () => hasAll(ok(`export ${ROOT} -`)),
    diff: () => hasAll(ok(`diff ${ROOT} --from ${tree().first}`)),
    history: () => has(ok(`history -R ${ROOT}`), VALUE_START),
    cli: () => hasAll(runShell(tree().address, ["ls", "-R", ROOT]).then(({ out }) => out)),
    completion: () => hasAll(ok("completion fish --complete", { MENAGERIE_LINE: `menagerie get ${ROOT}/` })),
    "create, set": withPath(async (path) => {
      await has(ok(`create ${path} ${VALUE}`), path);
      await ok(`set ${path} 新${VALUE}`);
      await has(ok(`get ${path}`), `新${VALUE}`);
    }),
    edit: withPath(async (path) => {
      await ok(`create ${path} ${VALUE}`);
      await program(`edit ${path}`, { VISUAL: `node -e "fs.appendFileSync(process.argv[1], '!')"` });
      await has(ok(`get ${path}`), `${VALUE}!`);
    }),
    watch: withZnode(async (path) => {
      const watching = start(`watch ${path} --data --count 1`);
      onTestFinished(() => void watching.child.kill());
      await until(
        "the watch has seen a change",
        async () => {
          await tree().zk.set(path, VALUE);
          return watching.child.exitCode !== null;
        },
        60_000,
      );
      expect(whole((await watching).stdout)).toContain(VALUE_START);
    }),
    "copy, move": withCopy(async (path) => {
      await ok(`move ${path} ${path}移`);
      await expectGone(path);
      await expectTreeAt(`${path}移`);
    }),
    "acl set, acl get, delete, undo, import": withCopy(async (path) => {
      await ok(`acl set -R ${path} ${LOCAL_ACL}`);
      await has(ok(`acl get ${path}/${NAME}`), LOCAL_ACL);
      await ok(`export ${path} ${dir}/导出.json`);
      for (const line of [`undo ${path} --yes`, `import ${dir}/导出.json`]) {
        await ok(`delete -R ${path}`);
        await expectGone(path);
        await ok(line);
        await expectTreeAt(path);
      }
    }),
    lock: withPath((path) => has(program(`lock ${path} --id ${NAME} -- node -p 6*7`), "42")),
    elect: () => has(ok(`elect ${ELECTION} --list`), VALUE_START),
    once: withPath(async (path) => {
      await program(`once ${path} --id ${NAME} -- node -v`);
      await has(ok(`once ${path} --last`), NAME);
    }),
    status: () => has(ok("status"), "standalone"),
    top: () => has(ok("top --once"), "standalone"),
    "sessions list": () => has(ok("sessions list"), session()),
    "sessions show": () => has(ok(`sessions show ${session()}`), ELECTION),
    "sessions end": withPath(async (path) => {
      await using owner = await connect(tree().address);
      await owner.create(path, { mode: "ephemeral" });
      await ok(`sessions end ${owner.session!.id}`);
      await expectGone(path);
    }),
    doctor: () => ok(`doctor --data-dir ${tree().dataDir}`),
    async apps() {
      await has(ok(`apps ${ROOT}`), "No applications were found.");
      await has(ok(`apps --prometheus-file ${dir}/指标.prom`, {}, 1), QUEUE);
      expect(readFileSync(`${dir}/指标.prom`, "utf8")).toContain(QUEUE);
    },
    "apps dead": () => has(ok(`apps dead ${QUEUE}`), VALUE_START),
    "apps pause": withQueue(async (path) => {
      await ok(`apps pause ${path}`);
      await has(ok(`apps pause ${path}`), "already paused");
    }),
    "apps resume": withQueue(async (path) => {
      await ok(`apps pause ${path}`);
      await has(ok(`apps resume ${path}`), "Resumed");
    }),
    "apps retry": withQueue(async (path) => {
      await ok(`apps retry ${path} --all`);
      await has(ok(`apps ${path}`), "2 waiting");
    }),
    "apps jobs, apps find, apps cancel, apps reschedule": withQueue(async (path) => {
      await new WorkerQueue(tree().zk, path).put(VALUE, { key: "名称" });
      await has(ok(`apps jobs ${path}`), VALUE_START);
      await ok(`apps reschedule ${path} --job-key 名称 --delay 1h`);
      await has(ok(`apps find ${path} --job-key 名称`), VALUE_START);
      await has(ok(`apps cancel ${path} --job-key 名称`), "Cancelled");
    }),
    "apps discard": withQueue(async (path) => {
      await ok(`apps discard ${path} --all --yes`);
      await has(ok(`apps ${path}`), "1 waiting");
    }),
    "rule add, rule list, rule enforce, rule replace, rule remove": withZnode(async (path) => {
      const added = await ok(`rule add subtree ${path} write=ip:127.0.0.1 --report-only --json`);
      await has(ok("rule list"), path);
      const enforced = await ok(`rule enforce ${JSON.parse(added).id} --json`);
      const replaced = await ok(`rule replace ${JSON.parse(enforced).id} subtree ${path} block --json`);
      expect(JSON.parse(replaced).rule).toContain(path);
      await ok(`rule remove ${JSON.parse(replaced).id}`);
      expect(await ok("rule list")).not.toContain(path);
    }),
    "rule suggest": () => has(ok("rule suggest"), ROOT),
    async "backup, backup list, backup verify"() {
      await ok(`backup ${dir}/在线`);
      await has(ok(`backup list ${dir}/在线`), "full");
      await ok(`backup verify ${dir}/在线`);
    },
    restore: () => has(ok(`get ${PATH} --data-dir ${dir}/恢复`), VALUE),
    recover: () => has(program(`recover ${dir}/恢复`), "恢复"),
    async purge() {
      await program(`purge ${dir}/恢复 -n 3`);
      await hasAll(ok(`ls ${ROOT} --data-dir ${dir}/恢复`));
    },
    log: () => hasAll(program(`log ${tree().dataDir} --path ${ROOT}`)),
    snapshot: () => hasAll(program(`snapshot ${dir}/恢复 --data`)),
    async toolkit() {
      const snapshot = fileIn(`${dir}/恢复`, "snapshot.");
      const empty = fileIn(tree().dataDir, "snapshot.0");
      await hasAll(program(`toolkit zkSnapShotToolkit -d ${snapshot}`));
      await has(program(`toolkit zkSnapshotRecursiveSummaryToolkit ${snapshot} / 0`), QUEUE);
      await hasAll(program(`toolkit zkSnapshotComparer -l ${empty} -r ${snapshot} -b 0 -n 0`));
      // Like Apache's, it prints the binary records of a multi as text.
      await hasAll(
        start(`toolkit zkTxnLogToolkit ${fileIn(tree().dataDir, "log.")}`).then(({ stdout }) => stdout),
      );
    },
  };

  /** These start processes, so only the full tier runs them. */
  const SLOW = ["edit", "watch", "lock", "once", "recover", "purge", "toolkit"];
  for (const [name, check] of Object.entries(COMMANDS))
    if (IS_FULL_TIER || !SLOW.includes(name)) test(`menagerie ${name}`, check);

  test("every command has a case, or a reason to have none", () => {
    const exempt = `${WITHOUT_ZNODES} ${HOSTING}`.split(" ");
    const names = PROGRAM.subcommands!.filter(({ name }) => !exempt.includes(name)).flatMap(namesOf);
    expect(
      Object.keys(COMMANDS)
        .flatMap((key) => key.split(", "))
        .sort(),
    ).toEqual(names.sort());
  });

  test("the HTTP API returns it", async () => {
    const text = (await fetch(`http://127.0.0.1:${tree().adminPort}/v1/znodes${ROOT}?recursive`)).text();
    await hasAll(text);
    await has(text, VALUE);
  });

  const call = async (name: keyof Responses, body = {}) => whole(JSON.stringify(await page.call(name, body)));
  const pieces = async (name: keyof Pieces, body: object) =>
    whole(JSON.stringify(await page.pieces(name, body)));
  const seen = async (path: string) => ({
    path,
    czxid: (await page.call("znode", { path })).stat.czxid,
    version: 0,
  });

  /** The type demands a case for each new call. A name stands for the case that includes the call. */
  type Call = Exclude<keyof Responses | keyof Pieces, CallWithoutZnodes>;
  const CALLS: Record<Call, Case | Call> = {
    children: () => hasAll(pieces("children", { path: ROOT })),
    childRange: () => hasAll(pieces("childRange", { path: ROOT })),
    export: () => hasAll(pieces("export", { path: ROOT })),
    childRows: () => has(call("childRows", { paths: [PATH] }), `"preview":"${VALUE.slice(0, 119)}"`),
    znode: () => has(call("znode", { path: PATH }), BASE64),
    read: () => has(call("read", { paths: [PATH] }), BASE64),
    stats: () => has(call("stats", { paths: [ROOT] }), `"numChildren":${WIDTH}`),
    count: () => has(call("count", { path: ROOT }), `${WIDTH}`),
    history: () => has(call("history", { path: ROOT }), `"changes":${WIDTH - 1}`),
    past: () => has(call("past", { path: PATH, at: "now" }), JSON.stringify(VALUE.slice(0, 59))),
    versions: () => has(call("versions", { path: PATH }), `"dataLength":${Buffer.byteLength(VALUE)}`),
    usage: () => has(pieces("usage", { path: ROOT }), PATH),
    async search() {
      await has(pieces("search", { text: "名称" }), PATH);
      await has(pieces("search", { text: "动🦒", scope: "data" }), PATH);
    },
    overview: () => has(call("overview"), "standalone"),
    sessions: () => has(call("sessions"), session()),
    session: () => has(call("session", { id: session() }), ELECTION),
    addresses: () => has(call("addresses", { ids: [session()] }), "127.0.0.1"),
    watchers: () => has(call("watchers", { path: PATH }), session()),
    traffic: () => call("traffic"),
    aclWarning: () => call("aclWarning"),
    applications: () => has(pieces("applications", { path: "/" }), QUEUE),
    applicationsAt: () => has(call("applicationsAt", { path: QUEUE }), VALUE_START),
    deadLetters: () => has(call("deadLetters", { path: QUEUE }), VALUE_START),
    deadLetterIds: "repair",
    repair: withQueue(async (path) => {
      await call("repair", { path, action: "retry", ids: await page.call("deadLetterIds", { path }) });
      await has(ok(`apps ${path}`), "2 waiting");
    }),
    job: "cancelJob",
    jobs: "cancelJob",
    rescheduleJob: "cancelJob",
    cancelJob: withQueue(async (path) => {
      const key = "名称";
      const first = await new WorkerQueue(tree().zk, path).put(VALUE, { key });
      await has(call("jobs", { path }), VALUE_START);
      const { id } = await page.call("rescheduleJob", { path, id: first, key, delay: "1h" });
      await has(call("job", { path, key }), VALUE_START);
      await call("cancelJob", { path, id });
    }),
    pause: withQueue(async (path) => {
      await call("pause", { path, action: "pause" });
      await has(ok(`apps ${path}`, {}, 1), "Paused by");
    }),
    create: "changes",
    changes: withPath(async (path) => {
      const { cursor } = await page.call("changes", { values: "include" });
      await call("create", { path, data: BASE64, acl: [LOCAL_ACL] });
      await has(call("changes", { after: cursor, values: "include" }), path);
    }),
    set: withZnode(async (path) => {
      await call("set", { ...(await seen(path)), data: BASE64 });
      await has(ok(`get ${path}`), VALUE);
    }),
    setAcl: withZnode(async (path) => {
      await call("setAcl", { ...(await seen(path)), acl: [LOCAL_ACL] });
      await has(call("znode", { path }), LOCAL_ACL);
    }),
    setAclOfSubtree: withCopy(async (path) =>
      has(pieces("setAclOfSubtree", { ...(await seen(path)), acl: [LOCAL_ACL] }), `"changed":${WIDTH + 1}`),
    ),
    setQuota: "quota",
    quota: withCopy(async (path) => {
      await call("setQuota", { path, count: 1000 });
      await has(call("quota", { path: `${path}/${NAME}` }), `"count":${WIDTH + 1}`);
    }),
    addRule: "rules",
    enforceRule: "rules",
    removeRule: "rules",
    rules: withZnode(async (path) => {
      const { id } = await page.call("addRule", {
        rule: `subtree ${path} write=ip:127.0.0.1`,
        mode: "report-only",
      });
      await has(call("rules"), path);
      await call("removeRule", { id: await page.call("enforceRule", { id }) });
    }),
    importInspect: "importWrite",
    importSurroundings: "importWrite",
    importTrial: "importWrite",
    importBegin: "importWrite",
    importMark: "importWrite",
    importWrite: withZnode(async (path) => {
      const znodes = [{ path: `${path}/${NAME}`, data: VALUE, acl: [LOCAL_ACL] }];
      await call("importInspect", { znodes });
      await call("importSurroundings", { path });
      expect(await page.call("importTrial", { znodes })).toBeNull();
      const { anchor } = await page.call("importBegin", { path });
      await call("importWrite", { znodes });
      await call("importMark", { path: anchor, marker: "end" });
      await has(ok(`get ${path}/${NAME}`), VALUE);
    }),
    copy: "restore",
    delete: "restore",
    deleted: "restore",
    restoreChoices: "restore",
    restorePlan: "restore",
    restore: withPath(async (path) => {
      const copy = { path, scope: "subtree" };
      await pieces("copy", { ...(await seen(ROOT)), destination: path, mode: "copy", run: "write" });
      await pieces("delete", { ...(await seen(path)), ...copy });
      expect((await page.call("deleted", { path: "/" })).deletions[0]).toMatchObject({ path });
      const { asOf } = (await page.pieces("restoreChoices", { path }))[0]!;
      const { from, to, fingerprint } = (await page.pieces("restorePlan", { ...copy, asOf }))[0]!;
      await pieces("restore", { ...copy, asOf, from, to, fingerprint });
      await expectTreeAt(path);
    }),
  };

  for (const [name, check] of Object.entries(CALLS))
    if (typeof check !== "string") test(`the dashboard's ${name}`, check);
});

// So many names exceed both a packet and the arguments that one function call can take.
describe.each(inFullTier(150_000))("a znode with %i children", (width) => {
  const tree = wideTree(width);
  const { run, ok } = commandsOn(tree);

  test("doctor reports it", async () => {
    expect((await run(`doctor --data-dir ${tree().dataDir}`)).out).toContain(
      `${ROOT} has ${width} children.`,
    );
  });

  test.each([`ls ${ROOT}`, `find ${ROOT}`, `export ${ROOT} -`])("%s names every child", async (line) => {
    expect(childrenIn(await ok(line))).toBe(width - 1);
  });

  test("the dashboard lists every child", async () => {
    const pieces = await new DashboardCaller(tree().adminPort).pieces("children", { path: ROOT });
    expect(pieces.flat().length).toBe(width);
  });
});
