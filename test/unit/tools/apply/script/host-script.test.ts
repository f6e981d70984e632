import { chmodSync, readdirSync, rmSync, statSync, symlinkSync, utimesSync } from "node:fs";
import { describe, expect, onTestFinished, test } from "vitest";
import { parseHostState } from "../../../../../src/tools/apply/host-state.ts";
import { serviceVariables } from "../../../../../src/tools/apply/service-variables.ts";
import { ignoreHangup } from "../../../../../src/tools/hangup.ts";
import { filesIn } from "../../../../support/cli/directories.ts";
import { runMenagerie } from "../../../../support/cli/run-menagerie.ts";
import { scriptHost } from "../../../../support/cli/script-host.ts";

const MARKER = "data/version-2/awaiting-leader";
const stateIn = (lines: string[]) => parseHostState({ id: 1, name: "zk1" }, lines);

describe.skipIf(process.platform === "win32")("the host script", () => {
  test("installs over one connection, as the owner of the backups even if a group has that id", async () => {
    const { connect, read } = scriptHost();
    const { step } = connect();
    await step("install", { "a.txt": "it's $HOME\xff" });
    await step("commit");
    expect(stateIn(await step("show"))).toMatchObject({
      live: { "a.txt": "it's $HOME\xff" },
      applied: { "a.txt": "it's $HOME\xff" },
      isUnfinished: false,
    });
    expect(["uid", "data/myid", MARKER, "calls"].map(read)).toEqual([
      "999\n",
      "1\n",
      "",
      "ssh\ngroupadd --system zookeeper\nrestart\n",
    ]);
  });

  test("opens one connection under nohup too", async () => {
    const { connect, read } = scriptHost();
    process.on("SIGHUP", ignoreHangup);
    onTestFinished(() => void process.off("SIGHUP", ignoreHangup));
    const { step } = connect();
    await step("show");
    await step("show");
    expect(read("calls")).toBe("ssh\n");
  });

  test("reverts to the files from before the first attempt, and keeps the password of the backups", async () => {
    const { connect, read, root } = scriptHost();
    const version = (text: string) => ({
      "zoo.cfg": `backup.passwordFile=${root}/etc/zookeeper/key\nsnapCount=${text}\n`,
      key: text,
      [text]: "",
      "tls/crl.pem": text,
      "quorum-tls/crl.pem": text,
    });
    const first = connect();
    await first.step("install", version("1"));
    await first.step("commit");
    const before = stateIn(await first.step("show"));
    const files = filesIn(`${root}/etc/zookeeper`);
    for (const steps of [["certificates", "certificates"], ["install"]]) {
      for (const [at, step] of steps.entries()) await first.step(step, version(`${at + 2}`));
      await first.step("revert");
      expect(filesIn(`${root}/etc/zookeeper`), steps.join()).toEqual(files);
    }
    await first.close();
    const crashing = connect({}, { CRASH_AT: `${root}/etc/zookeeper/zoo.cfg.new` });
    await expect(crashing.step("install", version("2"))).rejects.toThrow("has failed");
    await crashing.close();

    const { step } = connect();
    expect(stateIn(await step("show"))).toMatchObject({
      isUnfinished: true,
      live: { key: "2", "tls/crl.pem": "2" },
    });
    await step("install");
    expect(read("etc/zookeeper/key")).toBeUndefined();
    const kept = "etc/zookeeper.apply/backup-passwords";
    expect(
      readdirSync(`${root}/${kept}`)
        .map((name) => read(`${kept}/${name}`))
        .sort(),
    ).toEqual(["1", "2"]);
    expect(await step("revert")).toContain("log: the last line");
    expect(stateIn(await step("show"))).toEqual({
      ...before,
      wallMs: expect.any(Number),
      live: { ...before.live, "tls/crl.pem": "2", "quorum-tls/crl.pem": "2" },
    });
  });

  test("keeps the members that a server has stored since they were read, or else restarts it", async () => {
    const { connect, read, root, write } = scriptHost();
    const { step } = connect();
    const config = "etc/zookeeper/zoo.cfg";
    const lines = "server.1=zk1:1:2\nserver.2=zk2:1:2\n";
    const install = async () => {
      write("calls", "");
      await step("install", { "zoo.cfg": lines }, "--new-members");
      return [read(config), read("calls")];
    };
    const [installed] = await install();
    const stored = installed!.replace(lines, `dynamicConfigFile=${root}/${config}.dynamic.7\n`);
    const store = (members: string): void => {
      write(`${config}.dynamic.7`, members);
      write(config, stored);
    };
    store(lines);
    expect(await install(), "without data").toEqual([installed, "restart\n"]);

    write("data/version-2/snapshot.7", "");
    rmSync(`${root}/${MARKER}`);
    store(lines);
    const { ino } = statSync(`${root}/${config}`);
    expect(await install(), "listed").toEqual([stored, ""]);
    expect(statSync(`${root}/${config}`).ino).toBe(ino);

    store("server.10=zk10:1:2\nserver.2=zk2:1:2");
    expect(await install(), "not listed").toEqual([installed, "restart\n"]);
  });

  test("admits one run, until its connection ends or it has been silent for long", async () => {
    const { connect, root } = scriptHost();
    const first = connect();
    const second = connect();
    await first.step("lock");
    expect(stateIn(await second.step("show")).lockHolder).toBe("run 1");
    for (const step of ["lock", "record", "install", "revert"])
      await expect(second.step(step)).rejects.toThrow("Another run is changing this host: run 1");
    utimesSync(`${root}/run/zookeeper-apply.run`, 1, 1);
    await second.step("lock");
    await expect(first.step("commit")).rejects.toThrow("run 2");
    await second.close();
    await first.step("record", { ".change-time": "7\n", ".change.json": "{}" });
    expect(await first.step("lock")).toContain(`change: ${btoa("{}")}`);
    await expect(first.step("update-certs")).rejects.toThrow("has a later change");
  });

  test("does not believe a lock that is dated far in the future", async () => {
    const { connect, root } = scriptHost();
    await connect().step("lock");
    const dateLock = (aheadSeconds: number) => {
      const time = Date.now() / 1000 + aheadSeconds;
      utimesSync(`${root}/run/zookeeper-apply.run`, time, time);
    };
    dateLock(600);
    expect(stateIn(await connect().step("show")).lockHolder).toBe("run 1");
    dateLock(365 * 86_400);
    expect(stateIn(await connect().step("show")).lockHolder).toBeUndefined();
  });

  test("counts no step that a sudo has swallowed", async () => {
    const { connect, write } = scriptHost();
    write("bin/id", "#!/bin/sh\necho 1000\n");
    write("bin/sudo", '#!/bin/sh\nshift; [ "$1" != -k ] || exit 0; cat >/dev/null; exec "$@"\n');
    await expect(connect().step("certificates")).rejects.toThrow(
      'zk1.invalid: the step "certificates" has not reported its end',
    );
  });

  test.each(["cksum", "find", "findmnt"])("stops if the host lacks %s", async (tool) => {
    const { connect, root } = scriptHost();
    rmSync(`${root}/bin/${tool}`, { force: true });
    const known = new Set([tool, ...readdirSync(`${root}/bin`)]);
    for (const folder of ["/usr/bin", "/bin"])
      for (const name of readdirSync(folder).filter((each) => !known.has(each))) {
        known.add(name);
        symlinkSync(`${folder}/${name}`, `${root}/bin/${name}`);
      }
    await expect(connect({}, { PATH: `${root}/bin` }).step("check")).rejects.toThrow(
      `The command ${tool} is missing`,
    );
  });

  test("restarts if the settings cannot be compared", async () => {
    const { connect, write } = scriptHost();
    const { step } = connect();
    await step("install");
    await step("commit");
    expect(await step("check")).not.toContain("fact: restart");
    write("bin/cksum", "#!/bin/sh\nexit 1\n");
    expect(await step("check", { "zoo.cfg": "tickTime=1" })).toContain("fact: restart");
  });

  test("says why a host is lost, even if ssh ends silently during a step", async () => {
    const { connect, write } = scriptHost();
    write("bin/id", "#!/bin/sh\nkill -KILL $SHELL_PID\n");
    write("bin/ssh", "#!/bin/sh\nSHELL_PID=$$ exec sh\n");
    await expect(connect().step("show")).rejects.toThrow("cannot be reached: the connection was closed.");
  });

  test("keeps its connection through a hangup under nohup, and does not blame the host for a missing ssh", async () => {
    const { connect, root, write } = scriptHost();
    process.on("SIGHUP", ignoreHangup);
    onTestFinished(() => void process.off("SIGHUP", ignoreHangup));
    write("bin/ssh", "#!/bin/sh\nkill -HUP $$; exec sh\n");
    expect(stateIn(await connect().step("show")).hasData).toBe(false);
    await expect(connect({}, { PATH: root }).step("show")).rejects.toThrow("ssh cannot be run");
  });

  test("checks with the variables of the service, and none of the login", async () => {
    const { connect, read, root, setMenagerie } = scriptHost();
    setMenagerie('echo "$A|$B|$C|$LOGIN|$PATH" >"$ROOT/seen"');
    const files = {
      "zookeeper.service":
        '[Service]\nEnvironment=C=1\nEnvironment=\nEnvironment="A=a $b"\nEnvironmentFile=-/config/more\n',
      more: "# A comment\nB='b c'\n",
    };
    const { step } = connect({}, { LOGIN: "yes" });
    await step("check", { ...files, ...serviceVariables(files, "/config") });
    expect(read("seen")).toMatch(/^a \$b\|b c\|\|\|\/usr\/local\/sbin:\/usr\/local\/bin:/);
    chmodSync(`${root}/opt/menagerie/bin/menagerie`, 0o644);
    await expect(step("check")).rejects.toThrow("not installed");
  });

  test("restores only a chosen branch from the given location, and gives no vote to a failed restore", async () => {
    const { connect, read, setMenagerie } = scriptHost();
    const { close, step } = connect({ origin: "backup", restore: { from: "/source" } });
    setMenagerie('[ $1 = check ] || { echo "no backup" >&2; exit 1; }');
    await expect(step("install")).rejects.toThrow("no backup");
    expect(["data/myid", MARKER].map(read)).toEqual([undefined, ""]);
    setMenagerie(`[ $1 = restore ] || exit 0
      [ $5 = --branch ] || { echo "Choose one with --branch" >&2; exit 1; }
      mkdir -p "$4/version-2"; echo "$2 $6" >"$4/version-2/snapshot.1"`);
    for (const name of ["check", "install"])
      await expect(step(name)).rejects.toThrow("Choose one with --branch");
    expect(read("data/myid")).toBeUndefined();
    await close();
    await connect({ origin: "backup", restore: { from: "/source", branch: "zk1.invalid" } }).step("install");
    expect(["data/version-2/snapshot.1", MARKER].map(read)).toEqual(["/source zk1.invalid\n", undefined]);
  });

  test("creates no ensemble from a folder unless the other hosts are known to have none", async () => {
    const { connect, read, setMenagerie } = scriptHost();
    const { step } = connect({ origin: "empty" });
    setMenagerie("[ $1 = check ]");
    await expect(step("all")).rejects.toThrow("Cannot tell");
    setMenagerie("echo leader");
    await step("all");
    expect(read(MARKER)).toBe("");
  });
});

test.each([
  [{ numbers: { cnt_fsynctime: 0 } }, "empty"],
  [{ numbers: { cnt_fsynctime: 1 } }, "leader"],
  [{ zxid: "0x0" }, "leader"],
  [{ safety: {} }, "leader"],
])("beside a host with the status %j, a folder's server starts from: %s", async (member, origin) => {
  const readInput = async () => Buffer.from(JSON.stringify({ members: [{ numbers: {} }, member] }));
  expect((await runMenagerie(["apply", "--print-origin"], { readInput })).out).toBe(`${origin}\n`);
});
