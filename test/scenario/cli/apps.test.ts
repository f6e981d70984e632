import { once } from "node:events";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { readApplicationsAt } from "../../../src/applications/search.ts";
import type { Application } from "../../../src/applications/types.ts";
import type { ProgramContext } from "../../../src/cli/frame/definition.ts";
import { type Client, op, parseAcl } from "../../../src/client/index.ts";
import { completed } from "../../../src/recipes/discovery/service-instance.ts";
import {
  DubboRegistry,
  formatInstance,
  Lock,
  PartitionWorker,
  Queue,
  ScheduledJob,
  ServiceDiscovery,
  WorkerQueue,
} from "../../../src/recipes/index.ts";
import { addDeadLetters, BROKEN_SHOP, failJobs, QUIET, startBrokenShop } from "../../support/applications.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";
import { freePort } from "../../support/free-port.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

let server: Awaited<ReturnType<typeof startWithDashboard>>;
let zk: Client;
const WAIT_MS = 30_000;

beforeAll(async () => {
  server = await startWithDashboard();
  zk = await server.client();
});
afterAll(() => server[Symbol.asyncDispose]());

const run = (line: string, context?: Partial<ProgramContext>) =>
  runMenagerie(["apps", ...line.split(" "), "--server", server.address], context);
const json = async (line: string) => JSON.parse((await run(`${line} --json`)).out);
const found = async (line: string): Promise<(Application & { state: string })[]> =>
  (await json(line)).applications;
const names = async (path: string) => (await zk.children(path)).children;
const detailOf = async (path: string) => (await readApplicationsAt(zk, path, 100)).details[0]!;
const closedTo = (path: string) => zk.setAcl(path, parseAcl("world:anyone:a"));

test("lists every kind with problems first, and exits with 1", async () => {
  await startBrokenShop(await server.client(), "/shop");
  const lines = async () =>
    (await found("/shop")).map((each) => `${each.state} ${each.kind} ${each.path.slice(5)}`);
  await expect.poll(lines, { timeout: WAIT_MS }).toEqual(BROKEN_SHOP);
  await until(
    "the failure is shown",
    async () => (await run("/shop")).out.includes("no such table"),
    WAIT_MS,
  );
  const { code, out } = await run("/shop");
  expect(code).toBe(1);
  for (const text of ["3 dead letters", "access denied", "No instances", "the oldest has waited", "Last run"])
    expect(out).toContain(text);
  expect(await run("/shop/mails")).toMatchObject({ code: 0, out: expect.stringContaining("No problems") });
  expect(await run("/shop/directory/billing")).toMatchObject({ code: 1 });
});

test("a threshold that matches no application is a warning that names its path", async () => {
  await new Queue(zk, "/unmatched").put("a");
  const line = "/unmatched --warn-waiting /unmatched=1h --warn-last-run /jobs/backup=1s";
  const warning = "The threshold for /jobs/backup matches no scheduled job that has run";
  const { code, out } = await run(line);
  expect([code, out.includes("No problems"), out.includes(`Warning: ${warning}.`)]).toEqual([0, false, true]);
  expect(await json(line)).toMatchObject({ healthy: true, warnings: [warning] });
  expect((await run(`${line} --prometheus`)).err).toContain(warning);
});

test("a job that waits for a retry is not taken, with or without its lock", async () => {
  const worker = await failJobs(zk, "/retries", [1, 2], "503", { backoff: { initialMs: 600_000 } });
  const expected = [{ state: "warning", taken: 0, waiting: 2, retrying: 2, problems: [] }];
  await expect.poll(() => found("/retries"), { timeout: WAIT_MS }).toMatchObject(expected);
  expect(await names("/retries/taken")).toHaveLength(2);
  await worker.stop();
  expect(await found("/retries")).toMatchObject(expected);
  expect((await detailOf("/retries")).jobs).toMatchObject(
    [1, 2].map(() => ({ state: "failed", attempts: 1 })),
  );
});

test("a queue has taken, waiting and delayed jobs, and its oldest job may have any priority", async () => {
  const client = await server.client();
  const queue = new WorkerQueue(client, "/busy", QUIET);
  const oldest = await queue.put("oldest", { priority: 900 });
  await queue.put("running", { priority: 1 });
  await Promise.all(Array.from({ length: 150 }, () => queue.put("more")));
  await queue.put("later", { delayMs: 3_600_000 });
  await new Promise((started) =>
    queue.work((_, { signal }) => Promise.all([started(0), once(signal, "abort")])),
  );
  const { ctime } = (await zk.exists(`/busy/entries/${oldest}`))!;
  expect(await found("/busy")).toMatchObject([
    { taken: 1, waiting: 151, delayed: 1, oldestWaitingSinceMs: ctime },
  ]);
  const { jobs } = await detailOf("/busy");
  expect([0, 1, 152].map((at) => `${jobs![at]!.state} ${jobs![at]!.preview}`)).toEqual([
    'taken "running"',
    'waiting "oldest"',
    'delayed "later"',
  ]);
  await client.close();
  expect((await detailOf("/busy")).jobs!.filter(({ state }) => state === "interrupted")).toHaveLength(1);
});

test("a job that is taken during the search is not shown as interrupted", async () => {
  const queue = new WorkerQueue(zk, "/moving", QUIET);
  for (const n of [0, 1]) await queue.put(n);
  await zk.ensurePath("/moving/taken");
  const [first, second] = (await names("/moving/entries")).sort();
  const reader = await server.client();
  const childrenPages = reader.childrenPages.bind(reader);
  // The locks have been read by the time that the jobs are listed.
  vi.spyOn(reader, "childrenPages").mockImplementationOnce(async function* (...args) {
    for (const name of [first, second]) {
      await zk.create(`/moving/taken/${name}`, { mode: "ephemeral" });
      await zk.put(`/moving/entries/${name}`, "0");
    }
    yield* childrenPages(...args);
  });
  expect((await readApplicationsAt(reader, "/moving", 100)).details).toMatchObject([
    { application: { taken: 2, waiting: 0, retrying: 0, warnings: [] } },
  ]);
});

test("a queue named delayed is not taken for a part of its parent", async () => {
  await addDeadLetters(zk, "/named/delayed", 1);
  expect(await found("/named")).toMatchObject([{ path: "/named/delayed", deadLetters: 1 }]);
  await addDeadLetters(zk, "/named", 2);
  expect(await found("/named")).toMatchObject([{ deadLetters: 2 }, { deadLetters: 1 }]);
});

test("below a chroot, /zookeeper is searched like any other path", async () => {
  await addDeadLetters(zk, "/jail/zookeeper", 1);
  expect(await runMenagerie(["apps", "--server", `${server.address}/jail`])).toMatchObject({ code: 1 });
});

test("an application beside the instances of a service is found", async () => {
  await (await new ServiceDiscovery(zk, "/nested").start()).register({ name: "shop", address: "a" });
  await addDeadLetters(zk, "/nested/shop/orders", 1);
  expect(await found("/nested")).toMatchObject([{ deadLetters: 1 }, { instances: 1 }]);
});

test("a group whose workers have gone, and a lost run, are problems", async () => {
  const client = await server.client();
  const handler = (_: string, { signal }: { signal: AbortSignal }) => once(signal, "abort");
  await new PartitionWorker(client, "/gone/group", { partitions: ["a"], handler, ...QUIET }).start();
  const run = new ScheduledJob(client, "/gone/job", QUIET).run(Date.now(), () => client.close());
  await expect(run).rejects.toThrow("not held any more");
  const codes = async () => (await found("/gone")).map(({ problems }) => problems[0]?.code);
  expect(await codes()).toEqual(["no-workers", "failed-run"]);
  for (const list of await names("/gone/group/workers")) await zk.deleteAll(`/gone/group/workers/${list}`);
  expect(await codes()).toEqual(["no-workers", "failed-run"]);
});

test("recognises plain queues, Dubbo and an abandoned registry, and nothing that only has similar names", async () => {
  await new Queue(zk, "/mixed/plain").put("item");
  await (
    await new DubboRegistry(zk, "/mixed/dubbo").register("Greeter", "providers", "dubbo://a:1/G")
  ).close();
  const discovery = await new ServiceDiscovery(zk, "/mixed/services").start();
  await (await discovery.register({ name: "web", address: "a" }))[Symbol.asyncDispose]();
  await new Lock(zk, "/mixed/service/lock").run(() => {});
  for (const path of [
    "blog/entries/first",
    "blog/dead/link",
    "cluster/workers/w1",
    "cluster/assignments",
    "cluster/owners",
  ])
    await zk.ensurePath(`/mixed/${path}`);
  await zk.put("/mixed/backup/last-run", "yesterday");
  await zk.putJson("/mixed/users/ann", { name: "Ann", id: "1", note: "long enough to be an instance" });
  expect((await found("/mixed")).map(({ state, path }) => `${state} ${path}`)).toEqual([
    "problem /mixed/dubbo/Greeter",
    "problem /mixed/services/web",
    "ok /mixed/plain",
  ]);
});

test.each([
  ["UP", true],
  ["up", true],
  ["", true],
  ["OUT_OF_SERVICE", false],
  ["DOWN", false],
])("Spring Cloud: an instance with the status %s is enabled: %s", async (status, isEnabled) => {
  const payload = { metadata: { instance_status: status } };
  await zk.put(
    "/spring/web/1",
    formatInstance(completed({ name: "web", address: "web", port: 80, payload }, 1)),
  );
  expect((await detailOf("/spring/web")).instances).toMatchObject([{ address: "web:80", isEnabled }]);
});

test.each(["", "/queue", "/queue/dead", "/group/workers", "/group/owners", "/job/last-run"])(
  "a search that is denied at %j says so, and invents no problem",
  async (denied) => {
    const root = `/denied${denied.replaceAll("/", "-")}`;
    await addDeadLetters(zk, `${root}/queue`, 1);
    await run(`discard ${root}/queue --all --yes`);
    await new ScheduledJob(zk, `${root}/job`).run(Date.now(), () => {});
    for (const path of ["assignments", "owners/a"]) await zk.ensurePath(`${root}/group/${path}`);
    await zk.putJson(`${root}/group/workers/list`, ["a"]);
    await zk.putJson(`${root}/group/workers/list/1`, { identifier: "one" });
    expect(await run(root)).toMatchObject({ code: 0 });
    await closedTo(root + denied);
    const { code, out } = await run(root);
    expect({ code, out }).toEqual({ code: 3, out: expect.stringContaining(`denied for ${root}${denied}.`) });
    expect(out).not.toContain("No problems");
    expect(await json(root)).toMatchObject({ healthy: false, isComplete: false });
    if (denied.split("/").length > 2) expect(out).toContain("Unknown");
  },
);

test("a missing path, an invalid one and an unreachable server exit with 3, and replace the gauges", async () => {
  const file = join(temporaryDirectory("apps"), "apps.prom");
  await zk.ensurePath("/nothing");
  expect(await run(`/nothing --prometheus-file ${file}`)).toMatchObject({ code: 0 });
  expect(readFileSync(file, "utf8")).toContain('menagerie_apps_search_complete{root="/nothing"} 1');
  for (const path of ["/missing", "relative"]) expect(await run(path)).toMatchObject({ code: 3 });
  const nobody = `127.0.0.1:${await freePort()}`;
  expect(await runMenagerie(["apps", "--prometheus-file", file, "--server", nobody])).toMatchObject({
    code: 3,
  });
  expect(readFileSync(file, "utf8")).toContain('menagerie_apps_search_complete{root="/"} 0');
});

test("the cost of a search does not grow with the tree, and large siblings hide no application", async () => {
  await using own = await startWithDashboard();
  const client = await own.client();
  const createAll = (paths: string[]) => client.multi(paths.map((path) => op.create(path)));
  const below = (parent: string, count: number) => Array.from({ length: count }, (_, n) => `${parent}/${n}`);
  await createAll(["/deep", "/wide", ...below("/deep", 12).flatMap((a) => [a, ...below(a, 12)])]);
  await addDeadLetters(client, "/z/y/x/queue", 1);
  const received = async (): Promise<number> =>
    JSON.parse(await (await fetch(`http://127.0.0.1:${own.port}/commands/monitor`)).text()).packets_received;
  const requestsOf = async (...args: string[]) => {
    const before = await received();
    const { code, out } = await runMenagerie(["apps", ...args, "--server", own.address]);
    expect(code).toBe(1);
    return { out, requests: (await received()) - before };
  };
  const small = await requestsOf("/z");
  for (const path of below("/deep", 12)) await createAll(below(path, 12).flatMap((each) => below(each, 12)));
  await createAll(below("/wide", 5000));
  const limited = await requestsOf("--search-limit", "500");
  expect(limited.out).toContain("cut short");
  expect(limited.requests).toBeLessThan(100);
  const letters = below("", 2000).map(
    (_, n) => `/z/y/x/queue/dead/entry-100-${String(n).padStart(10, "0")}-f`,
  );
  for (let at = 0; at < letters.length; at += 50) await createAll(letters.slice(at, at + 50));
  const large = await requestsOf("/z");
  expect(large.out).toContain("2,001 dead letters");
  // Pings count too.
  expect(large.requests).toBeLessThan(small.requests + 5);
  expect(small.requests).toBeLessThan(25);
});

test("dead letters are listed newest first and in pages, whatever the order of their ids", async () => {
  const queue = new WorkerQueue(zk, "/pages", QUIET);
  for (const n of [0, 1, 2]) await queue.put(n, { delayMs: n === 0 ? 1 : 0, priority: n === 1 ? 102 : 101 });
  const failed: string[] = [];
  const fail = (n: unknown): never => {
    failed.unshift(String(n));
    throw new Error("no");
  };
  await using _worker = queue.work(fail, { attemptsMax: 1 });
  await queue.drained();
  await queue.put(3, { priority: 0 });
  await queue.drained();
  const pages = await Promise.all([1, 2].map((page) => json(`dead /pages --page-size 3 --page ${page}`)));
  expect(pages.flatMap(({ letters }) => letters.map(({ data }: { data: string }) => data))).toEqual(failed);
  expect(pages[1]).toMatchObject({ total: 4, pages: 2, letters: [{ error: "no", attempts: 1 }] });
});

test("a job's text and a path stay text on the terminal and in labels", async () => {
  const path = '/text/a"b\\c';
  await (await failJobs(zk, path, ["\u009b2J"], "one\n\u001b[2Jtwo", { attemptsMax: 1 })).stop();
  await new ScheduledJob(zk, "/text/job", QUIET)
    .run(1, () => Promise.reject(new Error("\u001b[2J")))
    .catch(() => {});
  for (const line of [`dead ${path}`, `dead ${path} --json`, "/text", "/text --json"])
    expect((await run(line)).out).not.toMatch(/(?!\n)\p{Cc}/u);
  expect((await json(`dead ${path}`)).letters).toMatchObject([
    { data: '"\u009b2J"', error: "one\n\u001b[2Jtwo" },
  ]);
  expect((await run("/text --prometheus")).out).toContain(
    String.raw`menagerie_app_queue_dead_letters{root="/text",kind="queue",path="/text/a\"b\\c"} 1`,
  );
});

test("two operators who retry at once create one job for each dead letter", async () => {
  await addDeadLetters(zk, "/race", 40);
  const [a, b] = await Promise.all([1, 2].map(() => json("retry /race --all")));
  expect(a.retried + b.retried).toBe(40);
  const jobs = (await zk.childrenWithData("/race/entries")).children.map(({ data }) =>
    String(Buffer.from(data!)),
  );
  expect([jobs.length, new Set(jobs).size, await names("/race/dead")]).toEqual([40, 40, []]);
});

test("discarding asks first, and all means those that existed when it asked", async () => {
  await addDeadLetters(zk, "/discards", 2);
  const answering = (answer: () => Promise<string>) => ({ prompt: async () => answer });
  const [id] = await names("/discards/dead");
  expect(await run(`discard /discards ${id}`)).toMatchObject({
    code: 1,
    err: expect.stringContaining("--yes"),
  });
  expect(
    await run(
      "discard /discards --all",
      answering(async () => "n"),
    ),
  ).toMatchObject({ code: 1 });
  for (const line of [
    "discard /discards --yes",
    `retry /discards ${id} --all`,
    "retry /discards ../entries",
    "dead /",
  ])
    expect(await run(line)).toMatchObject({ code: 1 });
  expect(await names("/discards/dead")).toHaveLength(2);
  const late = answering(() => addDeadLetters(zk, "/discards", 1, "late").then(() => "y"));
  expect(await run("discard /discards --all", late)).toMatchObject({
    code: 0,
    out: "Discarded 2 dead letters.\n",
  });
  expect((await json("dead /discards")).letters).toMatchObject([{ error: "late" }]);
});

test("a retry needs the rights of any write, and keeps the dead letter's ACL", async () => {
  await addDeadLetters(zk, "/rights", 1);
  const [id] = await names("/rights/dead");
  const acl = parseAcl("ip:127.0.0.1:cdrwa");
  await zk.setAcl(`/rights/dead/${id}`, acl);
  await zk.setAcl("/rights/entries", parseAcl("world:anyone:ra"));
  expect(await run(`retry /rights ${id}`)).toMatchObject({
    code: 1,
    err: expect.stringContaining("permission"),
  });
  expect(await names("/rights/dead")).toEqual([id]);
  await zk.setAcl("/rights/entries", acl);
  expect(await run(`retry /rights ${id}`)).toMatchObject({ code: 0 });
  expect((await zk.getAcl(`/rights/entries/${(await names("/rights/entries"))[0]}`)).acl).toEqual(acl);
});

test("a dead letter that may not be read does not keep the others from being retried", async () => {
  await addDeadLetters(zk, "/one-denied", 40);
  const [oldest] = (await names("/one-denied/dead")).sort();
  await zk.setAcl(`/one-denied/dead/${oldest}`, parseAcl("world:anyone:w"));
  const ids = (await names("/one-denied/dead")).sort().join(" ");
  expect(await run(`retry /one-denied ${ids}`)).toMatchObject({ code: 1 });
  expect(await names("/one-denied/dead")).toEqual([oldest]);
});

test("two queues on one path give each series once, because node_exporter rejects a file with duplicates", async () => {
  await addDeadLetters(zk, "/twice", 2);
  await new Queue(zk, "/twice").put("plain");
  expect(await found("/twice")).toHaveLength(2);
  const lines = (await run("/twice --prometheus")).out.split("\n");
  expect(lines.filter((line) => line.startsWith("menagerie_app_queue_dead_letters"))).toEqual([
    'menagerie_app_queue_dead_letters{root="/twice",kind="queue",path="/twice"} 2',
  ]);
});

test("the series of two queues on one path count the jobs of both", async () => {
  await new WorkerQueue(zk, "/both").put("work");
  await new Queue(zk, "/both").put("plain");
  expect((await run("/both --prometheus")).out).toContain(
    'menagerie_app_queue_waiting_jobs{root="/both",kind="queue",path="/both"} 2\n',
  );
});

test("a suggested command reaches the same server with the same identity, and has no password", async () => {
  await addDeadLetters(zk, "/hints", 1);
  const file = join(temporaryDirectory("apps"), "login");
  writeFileSync(file, "alice:s3cr3t\n");
  const hintIn = (out: string): string[] => /run: menagerie (.*)/.exec(out)![1]!.split(" ");
  const listing = hintIn((await run(`/hints --auth-file ${file}`)).out);
  expect(listing).toEqual(["apps", "dead", "/hints", "--server", server.address, "--auth-file", file]);
  const { out } = await run("dead /hints --auth alice:s3cr3t");
  expect(out).toContain(
    `run: menagerie apps retry /hints --all --server ${server.address} --auth USER:PASSWORD\n`,
  );
  const retry = hintIn((await runMenagerie(listing)).out);
  expect(retry.slice(4)).toEqual(listing.slice(3));
  expect((await runMenagerie(retry)).out).toContain("Retried 1 dead letter");
});

test("everyone may read the file of gauges, whatever the umask", async () => {
  const file = join(temporaryDirectory("gauges"), "apps.prom");
  const umask = process.umask(0o077);
  onTestFinished(() => void process.umask(umask));
  await run(`/zookeeper --prometheus-file ${file}`);
  expect(statSync(file).mode & 0o777).toBe(0o644);
});

test("gauges name their ensemble by default only if another file has the same root", async () => {
  const directory = temporaryDirectory("gauges");
  const write = async (root: string, name: string): Promise<string> => {
    await run(`${root} --prometheus-file ${join(directory, name)}`);
    return readFileSync(join(directory, name), "utf8");
  };
  await write("/zookeeper/quota", "other.prom");
  await write("/zookeeper", "eu.prom");
  expect(await write("/zookeeper", "eu.prom")).not.toContain("ensemble");
  expect(await write("/zookeeper", "eu.prom.tmp")).not.toContain("ensemble");
  expect(await write("/zookeeper", "us.prom")).toContain(`ensemble="${server.address}"`);
});
