import { expect, test, vi } from "vitest";
import { EnsembleFiles, type HostFiles } from "../../../../src/tools/apply/directory/ensemble-files.ts";
import { parseHostState } from "../../../../src/tools/apply/host-state.ts";
import { reviewCommit, reviewEdits, reviewHosts, reviewUnseen } from "../../../../src/tools/apply/review.ts";
import { newDeployment } from "../../../support/apply/deployments.ts";
import { HOSTS, plans } from "../../../support/apply/plans.ts";
import { override } from "../../../support/override.ts";

const planWith = plans();
const [HOST] = HOSTS;
/** One host of three, which serves with these files of the operator. */
function reviewed(own: HostFiles = {}) {
  const plan = { ...planWith({ "files/key": "a", ...own }) };
  const files = new EnsembleFiles(plan);
  const host = {
    ...parseHostState(HOST, ["fact: data"]),
    live: { ...files.of(HOST, []) },
    applied: { ...files.of(HOST, []) },
  };
  const output: string[] = [];
  const lines: string[] = [];
  const print = (line: string) => void lines.push(line);
  const states = [{ serverId: 1, role: "leader", version: "3.9.4-menagerie-0.1.0" }];
  const parts = {
    files,
    hosts: [host],
    certificates: [],
    upgrades: new Map(),
    discard: vi.fn(),
    seen: { timeMs: 1, files: files.all },
    read: async () => states,
    run: async () => output,
    send: async () => output,
    serves: async () => false,
    isJoining: () => false,
    changesOf: () => [],
    wanted: () => files.of(HOST, []),
  };
  return {
    ...parts,
    plan,
    deployment: override(newDeployment(plan), parts),
    host,
    output,
    states,
    lines,
    print,
  };
}

const CA = { current: "", replaced: [], issued: [] };
const BY_A_COLLEAGUE = { author: "a colleague", cas: { certs: CA, "quorum-certs": CA } };

test.each<[string, (site: ReturnType<typeof reviewed>) => unknown]>([
  ["up to date", () => {}],
  ["up to date|  Warning: Odd.", ({ output }) => output.push("info: Odd.")],
  ["update without a restart", ({ host }) => delete host.applied.key],
  ["update, and restart only if it is down or its settings change", ({ states }) => states.pop()],
  [
    "update and restart|  Menagerie 0.1.0 is running, and Menagerie 0.2.0 is installed",
    ({ output }) => output.push("version: menagerie 0.2.0"),
  ],
])("the plan says: %s", async (text, change) => {
  const site = reviewed();
  change(site);
  expect(await reviewHosts(site.deployment, site.print)).toBe(text.startsWith("update"));
  expect(site.lines.join("|")).toBe(`zk1.invalid (server 1): ${text}`);
});

test.each(["dataDir", "dataLogDir"])(
  "only a host without data may move its %s, and is warned like a new one",
  async (key) => {
    const { deployment, files, host, lines, print } = reviewed({ "zoo.cfg": "skipACL=yes" });
    files.set(key, "/other");
    await expect(reviewHosts(deployment, print)).rejects.toThrow(`${key} cannot change`);
    host.hasData = false;
    await reviewHosts(deployment, print);
    expect(lines.join()).toContain("turns off all ACLs");
  },
);

test("one conflict among the edits needs a choice, and the directory wins it", () => {
  const { deployment, plan, files, host, discard, print } = reviewed();
  plan.isAdopted = false;
  host.live["zoo.cfg"] += "snapCount=2\n";
  host.live["java.env"] = "A=1";
  expect(() => reviewEdits(deployment, undefined, print)).toThrow("--edits keep");
  discard.mockClear();
  reviewEdits(deployment, "keep", print);
  expect([files.all["zoo.cfg"], files.all["files/java.env"], discard.mock.calls]).toEqual([
    "snapCount=1\n",
    "A=1",
    [],
  ]);
});

test("one conflict among another copy's changes needs a choice, and the directory wins it", () => {
  const { deployment, files, host, lines, print } = reviewed();
  host.change = {
    ...BY_A_COLLEAGUE,
    timeMs: 2,
    files: { "zoo.cfg": "snapCount=2\ntickTime=7", "files/zoo.cfg": "ssl.keyStore.password=s3cr3t" },
  };
  files.put("zoo.cfg", "snapCount=3\ntickTime=7");
  expect(() => reviewUnseen(deployment, undefined, true, print)).toThrow("would undo them");
  reviewUnseen(deployment, "keep", true, print);
  expect(files.all).toEqual({
    "zoo.cfg": "snapCount=3\ntickTime=7",
    "files/zoo.cfg": expect.stringContaining("s3cr3t"),
  });
  expect(lines.join()).not.toMatch(/s3cr3t|tickTime/);
});

test("a checkout without the last seen commit is compared with the files of every host", () => {
  const path = "files/zk1.invalid/key";
  const review = (text: string) =>
    reviewCommit(
      override(newDeployment(planWith({ [path]: text })), {
        checkout: { find: () => undefined, trackedFiles: () => [path] },
        seen: { timeMs: 2, commit: "abc", files: {} },
        hosts: [{ change: { timeMs: 1, files: { [path]: "a" } } }],
      }),
      false,
      () => {},
    );
  expect(review("a")).toBeUndefined();
  expect(() => review("b")).toThrow(`${path}: replaced`);
});

test("an edit on top of a pulled commit does not conflict with that commit", () => {
  const { deployment, files, host, print } = reviewed();
  const checkout = { find: () => "abc", changes: () => ["abc"], configAt: () => "snapCount=2" };
  host.change = {
    ...BY_A_COLLEAGUE,
    timeMs: 2,
    commit: "abc",
    files: { ...files.all, "zoo.cfg": "snapCount=2" },
  };
  files.put("zoo.cfg", "snapCount=3");
  expect(reviewUnseen(override(deployment, { checkout }), undefined, false, print)).toBe(false);
});
