// The variants of the guides' jobs that jobs.test.ts does not take.
import { expect, test } from "vitest";
import { BACKUPS, Site } from "./site.ts";

const HOSTS = ["zk1", "zk2", "zk3"];
const LONG = { timeout: 900_000 };

test("everything is lost, including the directory and the hosts' names", LONG, async () => {
  const site = await Site.start(...HOSTS);
  const settings = ["backup.passwordFile=/etc/zookeeper/backup.password", "backup.interval=5s"];
  await site.operator(`menagerie init ${HOSTS.join(" ")} --backup-to ${BACKUPS}
    echo s3cr3t-of-the-backups >ensemble/files/backup.password; printf '%s\\n' ${settings.join(" ")} >>ensemble/zoo.cfg`);
  await site.interruptApply("", 1);
  await site.apply();
  await site.operator("menagerie create /last");
  await site.awaitBackup("zk1", "/last");

  const successors = ["zk4", "zk5", "zk6"];
  await site.control("destroy", ...HOSTS);
  await site.control("boot", ...successors);
  await site.operator(`mkdir kept; cp -r ensemble/{zoo.cfg,files} kept; rm -r ensemble
    menagerie init ${successors.join(" ")} --backup-to ${BACKUPS}; cp -r kept/* ensemble`);
  await site.interruptApply("--recreate backup", 1);
  await site.apply("--recreate backup");
  await site.operator("menagerie get /last");
  await site.expectEnsemble(successors, ...settings);

  await site.eventually(
    `ssh zk4 sudo -S menagerie backup list ${BACKUPS} --password-file /etc/zookeeper/backup.password <<<s3cr3t | grep "from zk4"`,
  );

  // The operator chooses the point in time.
  await site.control("destroy", ...successors);
  await site.control("boot", ...successors);
  await site.operator("echo backup.to=/mnt/shared/next >>ensemble/zoo.cfg");
  await site.apply("--recreate empty");
  await site.operator(`ssh zk4 'sudo -S sh -c "cp -r ${BACKUPS} backups && chown -R $USER backups"' <<<s3cr3t
    scp -r zk4:backups .; menagerie restore ./backups --password-file ensemble/files/backup.password --branch zk4 --yes`);
  await site.eventually("menagerie get /last");
});

test("a changed host key, a revoked client, a cancelled addition and a disk for the log", LONG, async () => {
  const site = await Site.start("zk1");
  await site.operator(`menagerie init zk1 --backup-to ${BACKUPS}; menagerie certs client billing --dir ensemble
    ssh-keygen -q -t ed25519 -N '' -f other; echo zk1 $(cat other.pub) >.ssh/known_hosts
    printf '%s\\n' 'GlobalKnownHostsFile /dev/null' 'StrictHostKeyChecking accept-new' >.ssh/config`);
  const complaint = await site.stoppedApply();
  expect(complaint).toContain("Host key verification failed");
  expect(complaint).not.toContain("\\u000d");
  await site.operator("ssh-keygen -R zk1");
  await site.apply();

  await site.operator("menagerie create /kept; cp -r ensemble/certs/billing billing");
  expect(await site.connects("billing")).toBe(true);
  await site.operator(
    "menagerie certs renew billing --dir ensemble; menagerie certs revoke billing --dir ensemble",
  );
  await site.apply();
  expect(await site.connects("billing")).toBe(false);

  expect(
    await site.operator("menagerie init --add zk2; . ensemble/admin.env; menagerie member remove 2"),
  ).toContain("Cancelled the addition of zk2");
  expect(await site.apply()).toContain("1 of 1");
  expect(await site.starts(["zk1"])).toEqual([1]);

  await site.root(
    "zk1",
    `systemctl stop zookeeper; install -d -o zookeeper /srv/logs /srv/logs/version-2
    mv /var/lib/zookeeper/version-2/log.* /srv/logs/version-2; echo dataLogDir=/srv/logs >>/etc/zookeeper/zoo.cfg`,
  );
  await site.apply("--edits keep");
  await site.operator("menagerie get /kept");
});

test("certificates are renewed after they have expired", LONG, async () => {
  const site = await Site.start(...HOSTS);
  await site.operator(`menagerie init ${HOSTS.join(" ")} --backup-to ${BACKUPS}`);
  await site.apply();
  await site.operator("menagerie create /kept");
  const lastYear =
    "LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketimeMT.so.1) FAKETIME=-400d FAKETIME_DONT_FAKE_MONOTONIC=1";
  await site.operator(`${lastYear} menagerie certs renew admin ${HOSTS.join(" ")} --dir ensemble`);
  for (const host of HOSTS) {
    await site.operator(
      `scp ensemble/certs/${host}/keystore.pem ${host}:tls; scp ensemble/quorum-certs/${host}/keystore.pem ${host}:quorum-tls`,
    );
    await site.root(host, "for ca in tls quorum-tls; do cat ~ops/$ca >/etc/zookeeper/$ca/keystore.pem; done");
  }
  await site.root("zk1", "systemctl restart zookeeper || true");
  expect((await site.try("menagerie status --cluster")).text).toContain("has expired");
  await site.operator("menagerie certs renew --dir ensemble");
  await site.apply();
  await site.operator("menagerie get /kept");
  await site.eventually("menagerie status --cluster");
});

test(
  "two operators share an ensemble, rehearse a restore, and retire a CA that is in use",
  LONG,
  async () => {
    const site = await Site.start("zk1", "zk9");
    await site.root("zk1", `echo "printf 'a title'" >~ops/.bashrc`);
    await site.operator(
      `menagerie init zk1 --backup-to /mnt/shared/plain; menagerie certs client app --dir ensemble`,
    );
    await site.apply();
    await site.operator(`menagerie create /kept; cp -a ensemble other; echo s3cr3t-of-the-backups >other/files/backup.password
    printf '%s\\n' backup.to=${BACKUPS} backup.passwordFile=/etc/zookeeper/backup.password >>other/zoo.cfg`);
    await site.interruptApply("--dir other", 1);
    expect(await site.stoppedApply()).toContain("files/backup.password was added");
    await site.follow("maintenance", "Share the directory");
    await site.awaitBackup("zk1", "/kept");
    expect(await site.operator("cat other/admin.env")).not.toContain("ensemble");

    const race = await Promise.all(
      Object.entries({ ensemble: "snapCount", other: "maxClientCnxns" }).map(([copy, key]) =>
        site.try(
          `echo ${key}=700 >>${copy}/zoo.cfg; menagerie apply --yes --settle 0 --dir ${copy} <<<$password`,
        ),
      ),
    );
    expect(race.sort((a, b) => a.code - b.code)).toMatchObject([
      { code: 0 },
      { code: 1, text: expect.stringContaining("No host was changed") },
    ]);
    await site.follow("maintenance", "Share the directory");

    expect(await site.follow("backup", "Rehearse a restore")).toContain("[kept,");
    await site.eventually("ssh zk9 sudo -S ls /mnt/shared/staging <<<s3cr3t | grep zkbackup");
    await site.awaitBackup("zk1", "/kept");

    await site.operator(`cp -r ensemble/certs/app old
    menagerie watch /kept --ca old/truststore.pem --cert old/keystore.pem &>/dev/null &`);
    await site.apply("--replace-cas");
    await site.eventually(
      "menagerie apply --retire-cas --dry-run <<<$password | grep 'CN=app at 192.0.2.254 still uses'",
    );
    await site.apply("--retire-cas");
    await site.eventually("ssh zk1 cat /var/log/zookeeper | grep 'no longer trusted.*CN=app'");
  },
);

test("damaged or outdated revocation lists change nobody's access while a CA is replaced", LONG, async () => {
  const site = await Site.start(...HOSTS);
  const ca = "ensemble/certs/authority";
  await site.operator(`menagerie init ${HOSTS.join(" ")} --backup-to ${BACKUPS}
    for name in app gone; do menagerie certs client $name --dir ensemble; cp -r ensemble/certs/$name $name; done
    menagerie certs revoke gone --dir ensemble; cp ${ca}/crl.pem outdated.pem`);
  await site.apply();
  await site.operator("menagerie create /kept");
  await site.apply("--replace-cas");
  const access = async () => [await site.connects("app"), await site.connects("gone")];

  await site.operator(`truncate -s 150 ${ca}/crl.pem ${ca}/previous/crl.pem`);
  expect(await site.stoppedApply()).toContain("restore it from the copy on a server");
  await site.operator(`ssh zk1 sudo -S cat /etc/zookeeper/tls/crl.pem <<<s3cr3t >${ca}/crl.pem`);
  await site.apply();
  expect(await access()).toEqual([true, false]);

  await site.operator(`rm ${ca}/previous/key.pem; truncate -s 150 ${ca}/previous/crl.pem`);
  await site.apply();
  expect(await access()).toEqual([true, false]);

  await site.apply("--retire-cas");
  await site.operator(`cp outdated.pem ${ca}/crl.pem`);
  await site.apply();
  await site.operator("menagerie get /kept");
});
