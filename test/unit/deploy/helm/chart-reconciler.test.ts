import { beforeEach, expect, it, onTestFinished, vi } from "vitest";

const DOMAIN = "zk-members.prod.svc.cluster.local";

const cluster = vi.hoisted(() => ({
  pods: [] as object[],
  /** The response of every server to `srvr`. */
  srvr: "",
  /** The host of each member, by its id. */
  members: {} as Record<number, string>,
  listError: "",
  generation: 1,
  isScaledDuringList: false,
  /** The removals of members and of pods. */
  changes: [] as string[],
}));

vi.mock("../../../../deploy/helm/menagerie/scripts/install-values.mjs", () => ({ storeInstallValues() {} }));
vi.mock("../../../../deploy/helm/menagerie/scripts/srvr.mjs", () => ({ srvr: async () => cluster.srvr }));
vi.mock("../../../../deploy/helm/menagerie/scripts/kube-api.mjs", () => ({
  async callApi(method: string, resource: string) {
    if (method !== "GET") return cluster.changes.push(`${method} ${resource}`);
    if (resource.startsWith("pods")) return { items: cluster.pods };
    if (resource.startsWith("configmaps")) return { data: { "zoo.cfg": "" } };
    return {
      metadata: { uid: "set", generation: cluster.generation, annotations: { "checksum/release": "sum" } },
      spec: { replicas: 3 },
      status: { observedGeneration: 1, updateRevision: "new" },
    };
  },
}));
vi.mock("node:child_process", () => ({
  execFile(_file: string, [, script]: string[], _options: object, done: (...result: unknown[]) => void) {
    const removal = /member (remove .*)/.exec(script!)?.[1];
    if (removal !== undefined) cluster.changes.push(removal);
    const members = Object.entries(cluster.members).map(([id, host]) => ({
      id: Number(id),
      address: `${host}:2888:3888;0.0.0.0:2181`,
    }));
    if (cluster.isScaledDuringList && script!.includes("member list")) cluster.generation++;
    if (!script!.includes("member list --json")) done(null, "", "");
    else if (cluster.listError !== "") done(new Error("exit code 1"), "", cluster.listError);
    else done(null, JSON.stringify({ members }), "a warning");
    return { stdin: { on: () => ({ end() {} }) } };
  },
}));

const { Reconciler } = await import(
  new URL("../../../../deploy/helm/menagerie/scripts/reconciler.mjs", import.meta.url).href
);

function pod(ordinal: number, revision: string, ageMinutes: number, isReady: boolean): object {
  const time = new Date(Date.now() - ageMinutes * 60_000).toISOString();
  return {
    metadata: {
      name: `zk-${ordinal}`,
      uid: `pod-${ordinal}`,
      creationTimestamp: time,
      ownerReferences: [{ uid: "set" }],
      labels: { "controller-revision-hash": revision },
    },
    spec: { nodeName: "node" },
    status: { podIP: "127.0.0.1", conditions: [{ type: "Ready", status: isReady ? "True" : "False" }] },
  };
}

/** The first step of a controller that has just started. */
function firstStep(): Promise<string | undefined> {
  return new Reconciler({ name: "zk", checksum: "sum", selector: "", memberDomain: DOMAIN }).step();
}

beforeEach(() => {
  vi.spyOn(console, "log").mockImplementation(() => {});
  cluster.pods = [0, 1, 2].map((ordinal) => pod(ordinal, "new", 60, true));
  cluster.srvr = "Mode: follower\n";
  cluster.members = { 1: `zk-0.${DOMAIN}`, 2: `zk-1.${DOMAIN}`, 3: `zk-2.${DOMAIN}` };
  cluster.listError = "";
  cluster.generation = 1;
  cluster.isScaledDuringList = false;
  cluster.changes = [];
});

it("removes the members whose pods are scaled away", async () => {
  Object.assign(cluster.members, { 4: `zk-3.${DOMAIN}`, 5: `zk-4.${DOMAIN}`, 6: "zk-5.example.com" });
  expect(await firstStep()).toBeUndefined();
  expect(cluster.changes).toEqual(["remove 4 5 --force"]);
});

it("removes nobody if the StatefulSet is scaled while the members are listed", async () => {
  cluster.members[4] = `zk-3.${DOMAIN}`;
  cluster.isScaledDuringList = true;
  expect(await firstStep()).toContain("Waiting for the removal");
  expect(cluster.changes).toEqual([]);
});

it.each([
  "10.0.0.7",
  "zk-3.example.com",
  "zk-3.zk-members.test.svc.cluster.local",
  `old-zk-3.${DOMAIN}`,
  `zk-3.${DOMAIN}.example.com`,
])("keeps the member at %s", async (host) => {
  cluster.members[4] = host;
  expect(await firstStep()).toBeUndefined();
  expect(cluster.changes).toEqual([]);
});

it.each([
  ["The connection was lost.", expect.stringContaining("Waiting for the removal")],
  ["The login failed.", undefined],
])("removes nobody if the members cannot be listed: %s", async (error, progress) => {
  cluster.listError = error;
  expect(await firstStep()).toEqual(progress);
  expect(cluster.changes).toEqual([]);
});

it.each([
  ["waits for the pod that tried the template before the controller restarted", 10, []],
  ["waits for a pod that was created in the same second as an outdated one", 30, []],
  ["ignores a pod that has kept the template from before a rollback", 60, ["DELETE pods/zk-2"]],
])("without a quorum, it %s", async (_, ageMinutes, changes) => {
  vi.useFakeTimers({ toFake: ["Date"] });
  onTestFinished(() => void vi.useRealTimers());
  cluster.srvr = "";
  cluster.pods = [pod(0, "new", ageMinutes, false), pod(1, "old", 90, false), pod(2, "old", 30, false)];
  await firstStep();
  expect(cluster.changes).toEqual(changes);
});

it("a pod whose state is dated in the future is replaced once that state has been seen for long enough", async () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  cluster.srvr = "";
  cluster.pods = [0, 1, 2].map((ordinal) => pod(ordinal, "old", -365 * 24 * 60, false));
  const reconciler = new Reconciler({ name: "zk", checksum: "sum", selector: "", memberDomain: DOMAIN });
  await reconciler.step();
  expect(cluster.changes).toEqual([]);
  vi.advanceTimersByTime(15_000);
  await reconciler.step();
  expect(cluster.changes).toEqual(["DELETE pods/zk-2"]);
});
