import { join } from "node:path";
import { expect, test } from "vitest";
import { extract } from "../../support/release/extract.ts";
import { bundle } from "../../support/repository/bundle.ts";
import { BACKUPS, Site } from "./site.ts";

const HOSTS = ["zk1", "zk2", "zk3"];
const LONG = { timeout: 900_000 };
const UNIT = "/etc/systemd/system/zookeeper.service";

/** The commands that earlier releases printed. */
const installFromFolder = (host: string): string =>
  `scp -rp ensemble/${host} ${host}:zookeeper-setup; ssh ${host} 'sudo -S sh zookeeper-setup/install.sh && rm -r zookeeper-setup' <<<s3cr3t`;

test.each(["3f77f50c", "eede5173"])(
  "the directory of %s is adopted with its hosts' edits",
  LONG,
  async (commit) => {
    const site = await Site.start(...HOSTS, "zk4");
    extract(commit, ["src"], site.directory);
    // The site cannot see a checkout in /tmp or /home.
    await bundle(
      [join(site.directory, "src/cli/main.ts")],
      join(site.directory, "exchange"),
      "/opt/menagerie/lib/node_modules",
    );
    await site.operator(`node /mnt/exchange/main.mjs init ${HOSTS.join(" ")} --backup-to ${BACKUPS}`);
    for (const host of HOSTS) await site.operator(installFromFolder(host));
    await site.eventually("menagerie status --cluster");
    await site.root("zk2", "echo 'ops ALL=(ALL) NOPASSWD: ALL' >>/etc/sudoers");
    await site.operator("menagerie certs revoke --dir ensemble; sh ensemble/update-certs.sh zk2");
    // Only a server without revocation lists needs a restart.
    expect(await site.starts(["zk2"])).toEqual([commit === "3f77f50c" ? 2 : 1]);
    const edits = [
      "maxClientCnxns=200",
      `backup.to=${BACKUPS}/encrypted`,
      "backup.passwordFile=/etc/zookeeper/key",
      "SASLAuthenticationProvider.superPassword=s3cr3t",
    ];
    for (const host of HOSTS)
      await site.root(
        host,
        `cd /etc/zookeeper; printf '%s\\n' ${edits.join(" ")} >>zoo.cfg; echo s3cr3t-of-the-backups >key
      echo SERVER_JVMFLAGS=-Djute.maxbuffer=4000000 >java.env; sed -i s/65536/99999/ ${UNIT}
      mkdir ${UNIT}.d; printf '[Service]\\nNice=-5\\n' >${UNIT}.d/override.conf`,
      );
    await site.operator("menagerie init --add zk4");
    await site.apply();
    expect(await site.operator("cat ensemble/zoo.cfg")).toContain("maxClientCnxns=200");
    for (const host of ["zk1", "zk4"]) {
      const files = await site.root(
        host,
        `test -s /etc/zookeeper/key && cat /etc/zookeeper/java.env ${UNIT} ${UNIT}.d/override.conf`,
      );
      expect(files).toMatch(/4000000.*LimitNOFILE=99999.*Nice=-5/s);
      expect(files).not.toMatch(/RestartPreventExitStatus|mnt.shared/);
    }
    await site.expectEnsemble(
      [...HOSTS, "zk4"],
      ...edits.slice(0, 3),
      "ssl.crl.location=/etc/zookeeper/tls/crl.pem",
    );
    expect((await site.apply("--dry-run")).match(/up to date/g)).toHaveLength(4);
  },
);

test("the commands from before apply work, and a folder creates no second ensemble", LONG, async () => {
  const site = await Site.start(...HOSTS);
  await site.operator(
    `menagerie init zk1 --backup-to ${BACKUPS}; ${installFromFolder("zk1")}; ${installFromFolder("zk1")}; menagerie init --add zk2 zk3`,
  );
  expect(await site.starts(["zk1"])).toEqual([1]);
  for (const id of [2, 3])
    await site.operator(
      `${installFromFolder(`zk${id}`)}; menagerie member add ${id} 'zk${id}:2888:3888;;2281'; menagerie member promote ${id} --wait 10m`,
    );
  await site.root("zk2", "echo 'ops ALL=(ALL) NOPASSWD: ALL' >>/etc/sudoers");
  await site.operator(
    "menagerie create /kept; menagerie certs renew zk2 --dir ensemble; sh ensemble/update-certs.sh zk2",
  );
  expect(await site.root("zk2", "cksum </etc/zookeeper/tls/keystore.pem")).toBe(
    await site.operator("cksum <ensemble/certs/zk2/keystore.pem"),
  );
  expect(await site.starts(["zk2"])).toEqual([1]);

  await site.control("destroy", "zk1");
  await site.control("boot", "zk1");
  await site.operator(installFromFolder("zk1"));
  await site.eventually("menagerie get /kept --server zk1:2281");

  await site.control("off", "zk3");
  await site.control("destroy", "zk1", "zk2");
  await site.control("boot", "zk1", "zk2");
  for (const host of ["zk1", "zk2"]) await site.operator(installFromFolder(host));
  expect((await site.try("menagerie create /second")).code).not.toBe(0);
  await site.control("boot", "zk3");
  expect(await site.stoppedApply("--recreate empty")).toContain("There is data on zk3");
});

test("folders that no command has rewritten create the ensemble only once", LONG, async () => {
  const site = await Site.start(...HOSTS);
  await site.operator(
    `menagerie init ${HOSTS.join(" ")} --backup-to ${BACKUPS}; menagerie init --add zk4; menagerie certs renew zk1 --dir ensemble`,
  );
  for (const host of HOSTS) await site.operator(installFromFolder(host));
  await site.eventually("menagerie create --sequential /kept --server zk3:2281");
  await site.control("destroy", "zk1", "zk2");
  await site.control("boot", "zk1", "zk2");
  for (const host of ["zk1", "zk2"])
    expect(await site.operator(installFromFolder(host))).toContain("waits for the data");
  await site.control("off", "zk3");
  expect(await site.operator(installFromFolder("zk1"))).toContain("waits for the data");
});

test("a majority of the folders serves before the last host is installed", LONG, async () => {
  const site = await Site.start(...HOSTS);
  await site.operator(
    `menagerie init ${HOSTS.join(" ")} --backup-to ${BACKUPS}; ${installFromFolder("zk3")}`,
  );
  await site.operator(installFromFolder("zk1"));
  await site.eventually("menagerie create --sequential /first");
  await site.operator(installFromFolder("zk2"));
  await site.eventually("menagerie status --cluster");
  await site.operator("sed -i /shutdownTimeout/d ensemble/zoo.cfg");
  expect(await site.apply("--dry-run")).toContain("zoo.cfg: - request_throttler.shutdownTimeout=30000");
});

test("apply repairs members, and restarts none that the quorum needs", LONG, async () => {
  const site = await Site.start(...HOSTS);
  await site.operator(`menagerie init ${HOSTS.join(" ")} --backup-to ${BACKUPS}`);
  await site.apply();
  await site.root(
    "zk1",
    "cd /etc/zookeeper; systemctl stop zookeeper; echo maxSessionTimeout=2min >>zoo.cfg; truncate -s 300 tls/keystore.pem",
  );
  expect(await site.stoppedApply()).toContain("Edited on zk1: maxSessionTimeout=2min");
  await site.apply("--edits discard");
  expect(await site.starts(HOSTS)).toEqual([2, 1, 1]);

  await site.control("off", "zk3");
  await site.operator("echo maxClientCnxns=200 >>ensemble/zoo.cfg");
  expect(await site.stoppedApply()).toContain("--skip 3");
  expect(await site.stoppedApply("--skip 3 --timeout 5")).toContain("There is no quorum without server");
  await site.control("boot", "zk3");
  await site.eventually("menagerie status --cluster");

  const firewall = (verb: string) =>
    Promise.all(HOSTS.map((host) => site.root(host, `ip rule ${verb} to 192.0.2.254 sport 2281 prohibit`)));
  await firewall("add");
  expect(await site.stoppedApply()).toContain("zk1 serves, but");
  await firewall("delete");
  expect(await site.starts(HOSTS)).toEqual([2, 1, 2]);

  // This server starts, but cannot join the others.
  await site.operator("echo sslQuorum=false >ensemble/files/zoo.cfg");
  expect(await site.stoppedApply("--timeout 20")).toContain("has its old files again");
  await site.operator("rm ensemble/files/zoo.cfg");
  for (const host of HOSTS) await site.root(host, "systemctl stop zookeeper");
  await site.apply();
  await site.expectEnsemble(HOSTS, "maxClientCnxns=200", "sslQuorum=true");
});

test.each([
  ["is not mounted", "echo 'files:/zk /mnt/shared nfs defaults' >/etc/fstab", "/mnt/shared is not mounted"],
  ["denies root", "mount -t tmpfs -o ro share /mnt/shared", "root cannot create"],
  ["has another user id", `useradd --system zookeeper; install -d -o 4000 ${BACKUPS}`, "belongs to id 4000"],
  [
    "hangs",
    "exec 3<>/dev/fuse; mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0,allow_other share /mnt/shared; sleep infinity &>/dev/null &",
    "does not respond",
  ],
])(
  "a share that %s is named before the installation, and the server starts",
  LONG,
  async (_, cause, message) => {
    const site = await Site.start("zk1");
    await site.root("zk1", cause);
    await site.operator(`menagerie init zk1 --backup-to ${BACKUPS}`);
    expect(await site.apply("--dry-run")).toContain(message);
    await site.root("zk1", "! ls -d /etc/zookeeper*");
    await site.apply();
    await site.operator("menagerie create /works");
  },
);
