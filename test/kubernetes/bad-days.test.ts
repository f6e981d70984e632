import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { extract } from "../support/release/extract.ts";
import { LAST_RELEASE } from "../support/release/releases.ts";
import { CHART, eventually, hostOf, KubeCluster, NODE_VALUES } from "./support/cluster.ts";
import { NODE_ADDRESS } from "./support/control-plane.ts";
import { LoadWriter } from "./support/writer.ts";

const PODS = ["zk-0", "zk-1", "zk-2"];
const SERVERS = PODS.map((_, ordinal) => hostOf("zk", ordinal));
/** The configuration is valid, but a pod cannot listen on the address of its node. */
const FATAL_SETTING = `--set=metrics.enabled=true,config.metricsProvider\\.httpHost=${NODE_ADDRESS}`;

let cluster: KubeCluster;
let writer: LoadWriter;

beforeAll(async () => {
  cluster = new KubeCluster();
  await cluster.start();
});
afterEach(() => console.log(writer?.takeReport()));
afterAll(async () => {
  await writer?.stop();
  await cluster.stop();
});

const helm = (...args: string[]) => cluster.api.run("helm", ...args);
const kubectl = (...args: string[]) => cluster.api.run("kubectl", ...args);
const startUpgrade = (...args: string[]) => helm("upgrade", "zk", CHART, "--reuse-values", ...args);
const revision = async () => String(JSON.parse(await helm("status", "zk", "--output=json")).version);
const replaced = (before: string[]) =>
  PODS.filter((_, ordinal) => cluster.addresses("zk")[ordinal] !== before[ordinal]);

async function expectHealthy(): Promise<void> {
  await cluster.expectVoters("zk", 3);
  await writer.verify(SERVERS);
}

/** Starts a rollout while a pod is down. It must leave the others alone, and finish when that pod returns. */
async function rollWithout(pod: string, start: () => Promise<unknown>): Promise<void> {
  const before = cluster.addresses("zk");
  await cluster.takeDown(pod);
  const fewest = await cluster.fewestServers("zk", async () => {
    await cluster.awaitController(`Waiting for ${pod} to be ready`, start);
    await writer.verify(SERVERS.filter((server) => !server.startsWith(pod)));
    expect(replaced(before)).toEqual([]);
    await cluster.bringBack();
    await cluster.awaitRollout("zk");
  });
  await expectHealthy();
  expect({ fewest, replaced: replaced(before) }).toEqual({ fewest: 2, replaced: PODS });
}

test("the last release's chart upgrades while zk-0 is down, and keeps its data and passwords", async () => {
  extract(LAST_RELEASE, ["deploy/helm"], cluster.directory);
  await helm("install", "zk", join(cluster.directory, "deploy/helm/menagerie"), "--wait", NODE_VALUES);
  const passwords = () => Promise.all([cluster.secret("zk-auth"), cluster.secret("zk-users")]);
  const before = await passwords();
  writer = await LoadWriter.start(SERVERS.join(), {
    sasl: { mechanism: "DIGEST-MD5", username: "app", password: before[1].app! },
  });
  // The changed setting replaces the pods even while today's chart equals the released one.
  await rollWithout("zk-0", () => startUpgrade("--set=global.storageClass=other,config.snapCount=40000"));
  expect(await passwords()).toEqual(before);
});

test("helm upgrade waits while zk-1 is down", async () => {
  await rollWithout("zk-1", () => startUpgrade("--set=config.snapCount=50000"));
});

test("kubectl rollout restart waits while zk-2 is down", async () => {
  await rollWithout("zk-2", () => kubectl("rollout", "restart", "statefulset", "zk"));
});

test("a typo restarts no pod, and a rollback needs no restart either", async () => {
  const before = cluster.addresses("zk");
  const good = await revision();
  await expect(startUpgrade("--set=config.tickTime=2s00")).rejects.toThrow("config.tickTime");
  await cluster.awaitController("the configuration is invalid", () =>
    startUpgrade("--set=config.metricsProvider\\.className=Promethues"),
  );
  // A container that crashes now must not read the rejected settings.
  await eventually("the pod sees them", async () =>
    (await cluster.exec("zk-1", "cat", "/chart/zoo.cfg")).includes("Promethues"),
  );
  await cluster.crash(cluster.pod("zk-1"));
  await expectHealthy();
  await expect(startUpgrade("--set=image.tag=missing", "--wait", "--timeout=20s")).rejects.toThrow();
  await helm("rollback", "zk", good, "--wait");
  await expectHealthy();
  expect(replaced(before)).toEqual([]);
});

test("a setting that only fails at run time costs one pod, which a rollback repairs", async () => {
  const before = cluster.addresses("zk");
  const good = await revision();
  await startUpgrade(FATAL_SETTING);
  await eventually("a server keeps failing", async () =>
    replaced(before).some((pod) => cluster.pod(pod).restarts >= 5),
  );
  await writer.verify([]);
  await helm("rollback", "zk", good, "--wait");
  await expectHealthy();
  expect(replaced(before)).toHaveLength(1);
});

test("a rollback restores a lost quorum while zk-0 is down", async () => {
  const good = await revision();
  await writer.stop();
  await cluster.takeDown("zk-0");
  await startUpgrade(FATAL_SETTING);
  await cluster.deletePods("zk-1", "zk-2");
  await eventually("both servers keep failing", async () =>
    ["zk-1", "zk-2"].every((pod) => cluster.pod(pod).restarts >= 2),
  );
  await helm("rollback", "zk", good);
  await eventually("both servers are ready", async () =>
    ["zk-1", "zk-2"].every((pod) => cluster.pod(pod).isReady),
  );
  await cluster.bringBack();
  await cluster.awaitRollout("zk");
  await cluster.expectVoters("zk", 3);
  await writer.verifyData(SERVERS);
});

test("a restart brings in a new admin password, which the controller has before the servers", async () => {
  await cluster.api.call("PATCH", "secrets/zk-auth", { stringData: { "admin-password": "new s3cr3t" } });
  await kubectl("rollout", "restart", "statefulset", "zk");
  await cluster.awaitRollout("zk");
  await cluster.expectVoters("zk", 3);
});

test("an upgrade and an uninstallation work without a quorum, and a new release takes over the volumes", async () => {
  await Promise.all(["zk-1", "zk-2"].map((pod) => cluster.takeDown(pod)));
  await startUpgrade("--set=config.snapCount=60000");
  await eventually("zk-0 has the new setting", async () =>
    (await cluster.exec("zk-0", "cat", "/conf/zoo.cfg")).includes("snapCount=60000"),
  );
  await helm("uninstall", "zk", "--wait");
  await cluster.awaitPods("zk", 0);
  await cluster.bringBack();
  await cluster.install("zk");
  await cluster.expectVoters("zk", 3);
  await writer.verifyData(SERVERS);
});

test("a release upgrades to having no controller, and back", async () => {
  for (const isEnabled of [false, true]) {
    await cluster.upgrade("zk", `--set=controller.enabled=${isEnabled}`);
    await cluster.expectVoters("zk", 3);
  }
  await writer.verifyData(SERVERS);
});

test("a rollback to the first revision keeps what a pod needs to start", async () => {
  await helm("rollback", "zk", "1", "--wait");
  await cluster.deletePods("zk-0");
  await cluster.expectVoters("zk", 3);
  expect((await cluster.api.call("GET", "configmaps/zk-install")).data).toHaveProperty("bootstrapUntil");
});
