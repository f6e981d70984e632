import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { parseChange } from "../../../../src/tools/apply/change-record.ts";
import { unseenChanges } from "../../../../src/tools/apply/unseen-changes.ts";
import { certificatesIn } from "../../../../src/tools/certs/certified.ts";
import { newDeployment } from "../../../support/apply/deployments.ts";
import { plans } from "../../../support/apply/plans.ts";
import { installedHosts } from "../../../support/cli/fake-hosts.ts";
import { combinations } from "../../../support/combinations.ts";
import { override } from "../../../support/override.ts";

const ENCRYPTION = "backup.passwordFile=/etc/zookeeper/key\n";

test("an outdated copy shows what it would undo, and catches up without losing its own changes", async () => {
  const { apply, copy, hosts, read, steps, write } = await installedHosts();
  const useOlder = copy();
  const shared = read("zoo.cfg");
  write("zoo.cfg", `${shared.replace(/history.keep.*/, "")}${ENCRYPTION}snapCount=1\n`);
  write("files/key", "s3cr3t");
  write("files/zk2.invalid/zoo.cfg", "ssl.keyStore.password=s3cr3t-of-2\n");
  await apply();
  expect(hosts.map(({ change }) => change!.includes("of-2"))).toEqual([false, true, false]);

  useOlder();
  write("zoo.cfg", `${shared}snapCount=2\nmaxClientCnxns=7\n`);
  const { out, err } = await apply();
  expect([err, steps]).toEqual([expect.stringContaining("--edits keep"), []]);
  expect(out.match(/(?<=^ {2}).*/gm)).toEqual([
    "history.keep was deleted in zoo.cfg",
    "snapCount=1 in zoo.cfg, which a change in this directory overrides",
    `${ENCRYPTION.trim()} in zoo.cfg`,
    "files/key was added",
    "ssl.keyStore.password=*** in files/zk2.invalid/zoo.cfg",
  ]);
  expect((await apply("--edits", "discard", "--dry-run")).out).toContain("will not be encrypted");
  await apply("--edits", "keep", "--skip", "2");
  expect((await apply()).out).toContain("in files/zk2.invalid/zoo.cfg");
  await apply("--edits", "keep");
  for (const { id, live } of hosts) {
    expect(live["zoo.cfg"]).toContain(`snapCount=2\nmaxClientCnxns=7\n${ENCRYPTION}`);
    expect([live.key, live["zoo.cfg"]!.includes("of-2")]).toEqual(["s3cr3t", id === 2]);
  }
  expect([read("zoo.cfg"), read("zoo.cfg.~1~")].map((text) => text.includes("history.keep"))).toEqual([
    false,
    true,
  ]);
});

const planWith = plans();

test.each(["zoo.cfg", "files/key", "files/tls/crl.pem", "files/zk1/key", "files/zk1/zoo.cfg"])(
  "a copy notices each addition, change and deletion in %s that it lacks",
  (path) => {
    const plan = planWith();
    mkdirSync(join(plan.directory, "files"));
    const deployment = newDeployment(plan);
    const filesWith = (value?: string) => ({
      "zoo.cfg": "",
      ...(value && { [path]: path.endsWith(".cfg") ? `snapCount=${value}\n` : value }),
    });
    const values = [undefined, "1", "2", "3"];
    for (const [base, theirs, ours] of combinations(values, values, values)) {
      const hosts = [{ id: 1, name: "zk1", change: { timeMs: 2, files: filesWith(theirs) } }];
      vi.spyOn(deployment.files, "all", "get").mockReturnValue(filesWith(ours));
      override(deployment, { hosts, seen: undefined });
      override(deployment, { seen: { timeMs: 1, files: filesWith(base) } });
      expect(unseenChanges(deployment), `${[base, theirs, ours]}`).toMatchObject(
        [base, ours].includes(theirs) ? [] : [{ path, value: theirs, isConflict: ours !== base }],
      );
    }
  },
);

test("a copy that has pulled the settings needs no flag, but cannot delete a secret that they name", async () => {
  const { apply, copy, directory, expectStop, read, write } = await installedHosts();
  const useOlder = copy();
  const pulled = read("zoo.cfg") + ENCRYPTION;
  for (const prepare of [() => {}, useOlder]) {
    prepare();
    write("zoo.cfg", pulled);
    write("files/key", "s3cr3t");
    expect((await apply()).code).toBe(0);
  }
  rmSync(join(directory, "files/key"));
  await expectStop("--edits keep");
  await expectStop("The settings name key", "--edits", "discard");
  await apply("--edits", "keep");
  expect(read("files/key")).toBe("s3cr3t");
});

test("a pipeline that has caught up does not undo that with its next checkout", async () => {
  const { apply, copy, expectStop, hosts, read, write } = await installedHosts();
  const usePipeline = copy();
  const committed = read("zoo.cfg");
  write("zoo.cfg", committed + ENCRYPTION);
  write("files/key", "s3cr3t");
  await apply();
  usePipeline();
  await apply("--edits", "keep");
  write("zoo.cfg", `${committed}snapCount=7\n`);
  await expectStop("--edits keep");
  for (const settings of [committed + ENCRYPTION, committed]) {
    write("zoo.cfg", settings);
    expect((await apply()).code).toBe(0);
  }
  expect(hosts[0].live["zoo.cfg"]).not.toContain(ENCRYPTION);
});

test("copies that take turns undo none of each other's changes, whatever their clocks say", async () => {
  const { apply, copy, expectStop, hosts, read, write } = await installedHosts();
  const copies = [copy(), copy()];
  const startMs = Date.now();
  const settings = ["snapCount=7", "maxClientCnxns=7", "globalOutstandingLimit=7"];
  for (const [turn, setting] of settings.entries()) {
    copies.shift()!();
    vi.spyOn(Date, "now").mockReturnValue(startMs + (turn % 2 === 0 ? 600_000 : -600_000));
    write("zoo.cfg", `${read("zoo.cfg")}${setting}\n`);
    if (turn > 0) await expectStop("--edits keep");
    await apply("--edits", "keep");
    copies.push(copy());
  }
  for (const { live } of hosts)
    expect(live["zoo.cfg"]!.split("\n")).toEqual(expect.arrayContaining(settings));
});

test("a run stops if another is under way, has come between its plan and its lock, or has left a bad record", async () => {
  const { expectStop, hosts, write } = await installedHosts();
  write("files/zoo.cfg", "maxClientCnxns=7\n");
  const host = hosts[2];
  const record = hosts[0].change!;
  host.output.show = ["locked: ops@laptop"];
  await expectStop("Another run is changing the hosts: ops@laptop");
  host.output.show = [];
  const run = host.run.bind(host);
  host.run = (step, files) => {
    if (step === "check") host.change = record.replace('"timeMs": ', '"timeMs": 1');
    return run(step, files);
  };
  await expectStop("changed in the meantime");
  expect(hosts[0].change).toBe(record);
  host.change = record.slice(0, 99);
  await expectStop("change.json cannot be used");
  const parsed = JSON.parse(record);
  for (const wrong of [{ version: 2 }, { cas: {} }, { files: { "zoo.cfg": "", "files/../a": "" } }])
    expect(() => parseChange(Buffer.from(JSON.stringify({ ...parsed, ...wrong })))).toThrow(
      /later release|damaged/,
    );
});

test("a copy whose administrator's certificate has expired is told to renew it", async () => {
  const { apply, expectStop, menagerie, read } = await installedHosts();
  const endMs = Date.parse(certificatesIn(read("certs/admin/keystore.pem"))[0]!.validTo);
  vi.spyOn(Date, "now").mockReturnValue(endMs);
  expect((await apply()).code).toBe(0);
  vi.spyOn(Date, "now").mockReturnValue(endMs + 1);
  await expectStop("menagerie certs renew");
  await menagerie("certs", "renew");
  expect((await apply()).code).toBe(0);
});

test("a run names each file that no host gets", async () => {
  const { apply, write } = await installedHosts();
  const unused = ["jaas/server.conf", "tls/ca.pem", "zk1.invalid/jaas/a", "zk1/zoo.cfg"];
  for (const path of [...unused, "a", "zk2.invalid/a", "tls/crl.pem", "zk1.invalid/quorum-tls/crl.pem"])
    write(`files/${path}`, "");
  const { code, out } = await apply("--dry-run", "--skip", "2");
  expect([code, out.match(/(?<=no host gets files\/)\S+(?=\. )/g)?.sort()]).toEqual([0, unused]);
});

test("a value from before the last merge is outdated only in the shared zoo.cfg", () => {
  const filesWith = (text: string) => ({ "zoo.cfg": text, "files/zoo.cfg": text });
  const change = { timeMs: 2, files: filesWith("a=2") };
  const deployment = override(newDeployment(planWith(filesWith("a=1"))), {
    hosts: [{ id: 1, name: "zk1", change }],
    seen: { ...change, beforeMerge: "a=1" },
  });
  expect(unseenChanges(deployment)).toMatchObject([{ path: "zoo.cfg", value: "2", isConflict: false }]);
});

test("a change is dated after one from a clock that is ahead, even if only one host has that", async () => {
  const { apply, hosts } = await installedHosts();
  hosts[1].change = JSON.stringify({ ...JSON.parse(hosts[1].change!), timeMs: 9e12 });
  await apply();
  expect(hosts.map(({ change }) => JSON.parse(change!).timeMs)).toEqual(Array(3).fill(9e12 + 1));
});

test("a copy without its record, or without the folder files, undoes nothing", async () => {
  const { apply, directory, read, write } = await installedHosts();
  write("files/key", "secret");
  await apply();
  rmSync(join(directory, "files"), { recursive: true });
  expect((await apply("--edits", "keep")).out).toContain("files/key was added; to be kept");
  rmSync(join(directory, "change.json"));
  write("files/key", "outdated");
  await apply("--edits", "keep");
  expect(read("files/key")).toBe("secret");
});
