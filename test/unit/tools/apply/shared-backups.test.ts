import { mkdirSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { describe, expect, test, vi } from "vitest";
import { membershipIn } from "../../../../src/monitor/server-state.ts";
import { Deployment } from "../../../../src/tools/apply/deployment.ts";
import { fakeHosts, installedHosts } from "../../../support/cli/fake-hosts.ts";
import { scriptHost } from "../../../support/cli/script-host.ts";

test("apply changes nothing if a host does not see the probe of another", async () => {
  const { hosts, apply, steps } = await fakeHosts();
  // The first host's share is down, which is only a warning.
  hosts[1].output["write-probe"] = ["probe: written"];
  hosts[2].output["find-probe"] = ["probe: missing"];
  expect(await apply()).toMatchObject({
    code: 1,
    err: expect.stringContaining(
      "zk3.invalid does not see what zk2.invalid writes to /var/backups/zookeeper",
    ),
  });
  expect(steps).toEqual([]);
  hosts[2].output["find-probe"] = [];
  expect((await apply()).code).toBe(0);
});

test.each(["backup.to=s3://bucket/zk", "backup.to=", "backup.interval=0"])(
  "with %s, the hosts need no shared directory",
  async (line) => {
    const { hosts, apply, write } = await fakeHosts();
    write("zoo.cfg", `${line}\n`);
    for (const { output } of hosts)
      Object.assign(output, { "write-probe": ["probe: written"], "find-probe": ["probe: missing"] });
    expect((await apply()).code).toBe(0);
  },
);

test.each([
  ["participant", false, true],
  ["observer", false, false],
  ["observer", true, true],
])("a %s without the share (joining: %s) stops apply: %s", async (role, isJoining, stops) => {
  const { hosts, apply } = await installedHosts();
  hosts[0].output["write-probe"] = ["probe: written"];
  hosts[2].output["find-probe"] = ["probe: missing"];
  const lines = hosts.map(({ id, name }) => `server.${id}=${name}:2888:3888${id === 3 ? `:${role}` : ""}`);
  const { survey } = Deployment.prototype;
  vi.spyOn(Deployment.prototype, "survey").mockImplementation(async function (this: Deployment) {
    await survey.call(this);
    this.membership = membershipIn(`${lines.join("\n")}\nversion=2`);
  });
  vi.spyOn(Deployment.prototype, "isJoining").mockImplementation(({ id }) => isJoining && id === 3);
  expect(await apply("--dry-run")).toMatchObject(
    stops ? { code: 1, err: expect.stringContaining("zk3.invalid does not see") } : { code: 0, err: "" },
  );
});

describe.skipIf(process.platform === "win32")("the host script", () => {
  test.each([
    ["a share", true, "", "", []],
    ["a directory on a share that does not exist yet", true, "/a/b", "/a/b", []],
    ["two directories on a share", true, "/a", "/b", ["probe: missing"]],
    ["a directory of each host", false, "", "", ["probe: missing"]],
    ["a directory of each host that does not exist yet", false, "/a", "/a", ["probe: missing"]],
  ])("probes %s, and leaves nothing behind", async (_, isShared, first, second, expected) => {
    const [writer, reader] = [scriptHost(), scriptHost()];
    if (isShared) {
      rmSync(`${reader.root}/backups`, { recursive: true });
      symlinkSync(`${writer.root}/backups`, `${reader.root}/backups`);
    }
    const stepOn = ({ connect, root }: typeof writer, below: string) => {
      const { step } = connect();
      return async (name: string) =>
        (await step(name, { "zoo.cfg": `backup.to=${root}/backups${below}\n` }, "--probe=1f")).filter(
          (line) => line.startsWith("probe: "),
        );
    };
    const onWriter = stepOn(writer, first);
    expect(await onWriter("write-probe")).toEqual(["probe: written"]);
    expect(await stepOn(reader, second)("find-probe")).toEqual(expected);
    await onWriter("remove-probe");
    expect(readdirSync(`${writer.root}/backups`)).toEqual([]);
  });

  test("judges no share that is listed but not mounted", async () => {
    const { connect, root, write } = scriptHost();
    mkdirSync(`${root}/backups/zk`);
    write("bin/findmnt", `#!/bin/sh\n[ "$1" != --fstab ] || echo ${root}/backups\n`);
    const { step } = connect();
    for (const name of ["write-probe", "find-probe"])
      expect((await step(name, {}, "--probe=1f")).join()).not.toContain("probe: ");
  });
});
