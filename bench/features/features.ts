// Every feature, through each interface that users call, with a peer or a floor.

import { zxidText } from "../../src/protocol/zxid.ts";
import { WorkerQueue } from "../../src/recipes/index.ts";
import { counted } from "../report.ts";
import { through, vitest } from "./other-runs.ts";
import { bareNode, bullMq, command, curator, etcd, program, type Run, type Scene } from "./runs.ts";
import type { ScenarioName } from "./scenarios/index.ts";
import { CALLS, fillQueue, keyOf, QUEUE } from "./scenarios/jobs.ts";
import { PICKS } from "./scenarios/many-keys.ts";
import { plant, type Shape } from "./shapes.ts";

export interface Feature {
  readonly name: string;
  readonly group:
    | "library"
    | "recipes"
    | "many-keys"
    | "queues"
    | "job-control"
    | "commands"
    | "transfers"
    | "schemas"
    | "http"
    | "dashboard"
    | "proxy";
  /** `N` stands for the size. */
  readonly title: string;
  /** The usual size. */
  readonly size: number;
  readonly shape?: Shape;
  readonly run: Run;
  readonly peer: readonly [name: string, run: Run];
}

const TREE_SIZE = 3000;
const WRITES = ["N writes in series", program("writes")] as const;
const CREATES = ["Creating the tree", program("creates")] as const;
const FEW_WRITES = [`${CALLS} writes in series`, program("fewWrites")] as const;
const EPHEMERALS = ["N creates and deletes", program("ephemerals")] as const;
const WATCHED_GETS = ["N watched gets", program("watchedGets")] as const;
const NODE = ["Bare Node.js", bareNode] as const;

const kebab = (name: string): string => name.replace(/[A-Z]/g, "-$&").toLowerCase();

function scenario(
  group: Feature["group"],
  name: ScenarioName,
  title: string,
  size: number,
  peer: Feature["peer"],
): Feature {
  return {
    name: kebab(name),
    group,
    title,
    size,
    run: program(name, { port: group === "http" || group === "dashboard" ? "admin" : "client" }),
    peer,
  };
}

const besideCurator = (name: ScenarioName, title: string, size: number): Feature =>
  scenario("recipes", name, title, size, ["Curator", curator(name)]);

function commandRow(
  name: string,
  title: string,
  size: number,
  lines: Parameters<typeof command>[0],
  peer: Feature["peer"],
): Feature {
  return { name, group: "commands", title, size, run: command(lines), peer };
}

const short = (name: string, line: string): Feature =>
  commandRow(name, `\`${name}\`, in a tree of N`, 100, line, NODE);

const onTree = (name: string, title: string, lines: Parameters<typeof command>[0]): Feature =>
  commandRow(name, `${title} of N znodes`, TREE_SIZE, lines, CREATES);

const wideAndDeep = (feature: Feature): Feature[] =>
  (["wide", "deep"] as const).map((shape) => ({
    ...feature,
    name: `${feature.name}-${shape}`,
    title: `${feature.title}, ${shape}`,
    shape,
  }));

/** A query of the root after five changes, beside the same query of their parent. */
function afterFiveChanges(name: string, line: string): Feature {
  const linesFor =
    (path: string) =>
    async ({ zk }: Scene) => {
      const { stat } = await zk.create("/changed");
      for (const child of "abcde") await zk.create(`/changed/${child}`);
      return [`${line.replace("PATH", path)} --from ${zxidText(stat.czxid)} SERVER`];
    };
  const title = `\`${line.replace("PATH", "/")} --from\` after five changes among N znodes`;
  return commandRow(name, title, 10_000, linesFor("/"), [
    "The same for their parent",
    command(linesFor("/changed")),
  ]);
}

const withData =
  (...lines: string[]) =>
  async ({ dataDir }: Scene) =>
    lines.map((line) => line.replace("DATA", `--data-dir ${dataDir}`));

const transfer = (name: string, title: string, lines: readonly string[], shape?: Shape): Feature => ({
  ...onTree(name, title, lines),
  group: "transfers",
  ...(shape && { shape, title: `${title} of N znodes, ${shape}` }),
});

const EXPORT = "export TREE tree.json SERVER";

/** A command on a queue of N delayed jobs. `KEY` stands for the key of one in the middle. */
function onJobs(verb: string, flags: string): Feature {
  const lines = async ({ zk, paths: { length } }: Scene) => {
    await fillQueue(new WorkerQueue(zk, QUEUE), length);
    return [`apps ${verb} ${QUEUE} ${flags.replace("KEY", keyOf(length >> 1))} SERVER`];
  };
  const feature = commandRow(`apps-${verb}`, `\`apps ${verb}\` among N jobs`, 300, lines, NODE);
  return { ...feature, group: "job-control" };
}

const SCHEMA = JSON.stringify({
  type: "object",
  properties: { port: { type: "integer", minimum: 1 } },
  required: ["port"],
});

/** Commands on N JSON values below /values that each have a schema, beside the same if the schemas have other names. */
function withSchemas(name: string, title: string, size: number, ...lines: string[]): Feature {
  const linesFor =
    (suffix: string) =>
    async ({ zk, paths }: Scene) => {
      const znodes = paths.flatMap((_, at) => [
        { type: "create", path: `/values/${at}`, data: `{"port":${1 + at}}` } as const,
        { type: "create", path: `/values/${at}${suffix}`, data: SCHEMA } as const,
      ]);
      await plant(zk, [{ type: "create", path: "/values" }, ...znodes]);
      return lines;
    };
  const peer = ["The same without schemas", command(linesFor(".other.json"))] as const;
  return { ...commandRow(name, title, size, linesFor(".schema.json"), peer), group: "schemas" };
}

const viaProxy = (name: ScenarioName, title: string): Feature => ({
  name: `proxy-${kebab(name)}`,
  group: "proxy",
  title,
  size: 20,
  run: through("proxy", name),
  peer: ["A piped socket", through("pipe", name)],
});

export const FEATURES: readonly Feature[] = [
  scenario("library", "connects", "N sessions are opened and closed", 20, WRITES),
  scenario("library", "updateJson", "N calls of `updateJson`", 20, WRITES),
  scenario("library", "getMany", "`getMany` of N znodes", TREE_SIZE, CREATES),
  ...wideAndDeep(scenario("library", "deleteAll", "`deleteAll` of N znodes", TREE_SIZE, CREATES)),
  scenario("library", "watch", "A recursive watch sees N creates", TREE_SIZE, CREATES),
  scenario("library", "feed", "The change feed replays N creates", 1000, CREATES),
  scenario("library", "testServer", "N test servers start and stop", 2, NODE),
  scenario("library", "testEnsemble", "N test ensembles start and stop", 2, NODE),
  {
    name: "vitest",
    group: "library",
    title: "Vitest runs N files that each start a test server",
    size: 2,
    run: vitest("server"),
    peer: ["N empty files", vitest("empty")],
  },

  besideCurator("lock", "Five sessions take a `Lock` N times", 25),
  besideCurator("readWriteLock", "The same with a `ReadWriteLock`", 25),
  besideCurator("semaphore", "The same with a `Semaphore` of two", 15),
  besideCurator("leaderLatch", "The same with a `LeaderLatch`", 25),
  besideCurator("doubleBarrier", "The same with a `DoubleBarrier`", 25),
  besideCurator("counter", "Five sessions make N increments", 25),
  scenario("recipes", "uniqueIds", "Five sessions draw N unique ids", 25, WRITES),
  scenario("recipes", "scheduledJob", "N runs of a `ScheduledJob`", 10, WRITES),
  scenario("recipes", "liveConfig", "N changes reach a `liveConfig`", 20, WRITES),
  scenario("recipes", "partitions", "A `PartitionWorker` starts N partitions", 50, CREATES),
  ...wideAndDeep(besideCurator("cacheStart", "A `TreeCache` loads N znodes", TREE_SIZE)),
  besideCurator("cacheBurst", "A burst of N changes reaches it", 500),
  {
    ...scenario("recipes", "cacheReconnect", "It reconnects with N znodes", TREE_SIZE, [
      "Its start",
      program("cacheStart"),
    ]),
    run: program("cacheReconnect", { dropsLink: true }),
  },
  scenario("recipes", "discovery", "N new instances reach `ServiceDiscovery`", 100, CREATES),

  scenario("many-keys", "newLocks", "N locks on new keys", 500, EPHEMERALS),
  scenario("many-keys", "heldLocks", "The same, all held at once", 500, EPHEMERALS),
  scenario("many-keys", "multiLock", "A `MultiLock` of N new keys", 20, WRITES),
  scenario("many-keys", "configReaders", "N `liveConfig` readers of one path start", 100, WATCHED_GETS),
  scenario("many-keys", "configChange", "A change reaches N of them", 100, WATCHED_GETS),
  scenario(
    "many-keys",
    "picksAfterFailures",
    `${counted(PICKS)} picks among N instances, a third failed`,
    200,
    ["The same without failures", program("picks")],
  ),

  scenario("queues", "jobs", "A worker handles N jobs", 500, ["BullMQ", bullMq("bullJobs")]),
  scenario("queues", "delayedJobs", "A worker handles N delayed jobs", 500, [
    "BullMQ",
    bullMq("bullDelayedJobs"),
  ]),
  scenario("queues", "sharedJobs", "Four workers handle N jobs", 500, ["BullMQ", bullMq("bullSharedJobs")]),
  scenario("queues", "sharedDelayedJobs", "Four workers handle N delayed jobs", 500, [
    "BullMQ",
    bullMq("bullSharedDelayedJobs"),
  ]),
  scenario("queues", "keyedPuts", "N puts with a key", 200, ["BullMQ", bullMq("bullKeyedPuts")]),
  scenario("queues", "queue", "N items are taken from a `Queue`", 20, WRITES),

  scenario("job-control", "findJobs", `\`find\` of ${CALLS} among N jobs`, 300, FEW_WRITES),
  scenario("job-control", "listJobs", "`jobs` lists N jobs", 300, CREATES),
  scenario("job-control", "cancelJobs", `\`cancel\` of ${CALLS} among N jobs`, 300, FEW_WRITES),
  scenario("job-control", "rescheduleJobs", `\`put\` replaces ${CALLS} among N jobs`, 300, FEW_WRITES),
  onJobs("jobs", "--state delayed"),
  onJobs("find", "--job-key KEY"),
  onJobs("cancel", "--job-key KEY"),
  onJobs("reschedule", "--job-key KEY --delay 2h"),

  short("get", "get TREE SERVER"),
  short("set", "set TREE value SERVER"),
  short("ls", "ls TREE SERVER"),
  short("cli", "cli SERVER ls TREE"),
  short("status", "status SERVER"),
  short("sessions", "sessions list SERVER"),
  { ...short("lock", "lock /lock SERVER -- true"), name: "lock-command" },
  short("once", "once /job SERVER -- true"),
  ...wideAndDeep(onTree("list", "`ls -R`", "ls -R TREE SERVER")),
  onTree("tree", "`tree`", "tree TREE SERVER"),
  onTree("du", "`du`", "du TREE SERVER"),
  ...wideAndDeep(onTree("find", "`find --data`", "find TREE --data abcd SERVER")),
  ...wideAndDeep(onTree("export", "`export`", "export TREE tree.json SERVER")),
  onTree("import", "`import`", [EXPORT, "import tree.json /copy SERVER"]),
  onTree("copy", "`copy`", "copy TREE /copy SERVER"),
  onTree("move", "`move`", "move TREE /moved SERVER"),
  { ...onTree("export-dir", "`export --dir`", "export TREE --dir out SERVER"), size: 1000 },
  onTree("acl", "`acl set -R`", "acl set -R TREE world:anyone:cdra SERVER"),
  ...wideAndDeep(onTree("delete", "`delete -R`", "delete -R TREE SERVER")),
  onTree("undo", "`undo` of a deletion", ["delete -R TREE SERVER", "undo TREE --yes SERVER"]),
  afterFiveChanges("diff", "diff PATH"),
  afterFiveChanges("history", "history PATH -R"),
  afterFiveChanges("undo-from", "undo PATH --yes"),
  onTree("apps", "`apps` in a tree", "apps SERVER"),
  onTree("backup", "`backup`", withData("backup backups DATA")),
  onTree("restore", "`restore`", withData("backup backups DATA", "restore backups --data-dir restored")),
  onTree("log", "`log`", withData("log DATA")),

  transfer("import-deep", "`import`", [EXPORT, "import tree.json /copy SERVER"], "deep"),
  transfer("import-unchanged", "A repeated `import`", [EXPORT, "import tree.json TREE --overwrite SERVER"]),
  transfer("copy-deep", "`copy`", ["copy TREE /copy SERVER"], "deep"),
  transfer("move-wide", "`move`", ["move TREE /moved SERVER"], "wide"),
  transfer("move-deep", "`move`", ["move TREE /moved SERVER"], "deep"),
  transfer("shell-export", "The shell's `export`", ["cli SERVER export TREE tree.json"]),
  transfer("shell-import", "The shell's `import`", [EXPORT, "cli SERVER import tree.json /copy"]),

  withSchemas("schema-set", "`set` of one of N values with schemas", 100, 'set /values/0 {"port":80} SERVER'),
  withSchemas("schema-shell-set", "The same in the shell", 100, 'cli SERVER set /values/0 {"port":80}'),
  withSchemas(
    "schema-import",
    "`import` of N values with schemas",
    100,
    "export /values values.json SERVER",
    "import values.json /copy SERVER",
  ),
  withSchemas("schema-copy", "`copy` of N values with schemas", 100, "copy /values /copy SERVER"),
  withSchemas("schema-apps", "`apps` checks N values with schemas", 100, "apps SERVER"),

  scenario("http", "httpGet", "N gets over HTTP", 200, ["etcd", etcd("etcdGet")]),
  scenario("http", "httpPut", "N puts over HTTP", 200, ["etcd", etcd("etcdPut")]),
  scenario("http", "httpMulti", "N multis of ten over HTTP", 200, ["etcd", etcd("etcdMulti")]),
  scenario("http", "httpGetAll", "16 recursive gets of N znodes over HTTP", 200, [
    "etcd",
    etcd("etcdGetAll"),
  ]),

  scenario("dashboard", "dashboardExport", "The dashboard exports N znodes", TREE_SIZE, CREATES),
  scenario("dashboard", "dashboardImport", "It imports N znodes", TREE_SIZE, CREATES),
  scenario("dashboard", "dashboardCopy", "It copies N znodes", TREE_SIZE, CREATES),
  scenario("dashboard", "dashboardMove", "It moves N znodes", TREE_SIZE, CREATES),
  scenario("dashboard", "dashboardFindJobs", `It finds ${CALLS} among N jobs`, 300, FEW_WRITES),
  scenario("dashboard", "dashboardListJobs", "It lists N jobs", 300, CREATES),
  scenario("dashboard", "dashboardCancelJobs", `It cancels ${CALLS} among N jobs`, 300, FEW_WRITES),
  scenario("dashboard", "dashboardRescheduleJobs", `It reschedules ${CALLS} among N jobs`, 300, FEW_WRITES),

  viaProxy("largeGets", "N gets of 1 MB through the proxy"),
  viaProxy("largeSets", "N sets of 1 MB through the proxy"),
];
