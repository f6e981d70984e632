// Every feature, through each interface that users call, with a peer or a floor.

import { zxidText } from "../../src/protocol/zxid.ts";
import { bareNode, bullMq, command, curator, etcd, program, type Run, type Scene } from "./runs.ts";
import type { ScenarioName } from "./scenarios/index.ts";
import type { Shape } from "./shapes.ts";

export interface Feature {
  readonly name: string;
  readonly group: "library" | "recipes" | "queues" | "commands" | "http";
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
    run: program(name, { port: group === "http" ? "admin" : "client" }),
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

export const FEATURES: readonly Feature[] = [
  scenario("library", "connects", "N sessions are opened and closed", 20, WRITES),
  scenario("library", "updateJson", "N calls of `updateJson`", 20, WRITES),
  scenario("library", "getMany", "`getMany` of N znodes", TREE_SIZE, CREATES),
  ...wideAndDeep(scenario("library", "deleteAll", "`deleteAll` of N znodes", TREE_SIZE, CREATES)),
  scenario("library", "watch", "A recursive watch sees N creates", TREE_SIZE, CREATES),
  scenario("library", "feed", "The change feed replays N creates", 1000, CREATES),
  scenario("library", "testServer", "N test servers start and stop", 2, NODE),
  scenario("library", "testEnsemble", "N test ensembles start and stop", 2, NODE),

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
  onTree("import", "`import`", ["export TREE tree.json SERVER", "import tree.json /copy SERVER"]),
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

  scenario("http", "httpGet", "N gets over HTTP", 200, ["etcd", etcd("etcdGet")]),
  scenario("http", "httpPut", "N puts over HTTP", 200, ["etcd", etcd("etcdPut")]),
  scenario("http", "httpMulti", "N multis of ten over HTTP", 200, ["etcd", etcd("etcdMulti")]),
  scenario("http", "httpGetAll", "16 recursive gets of N znodes over HTTP", 200, [
    "etcd",
    etcd("etcdGetAll"),
  ]),
];
