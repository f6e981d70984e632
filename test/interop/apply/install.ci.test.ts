import { expect, test } from "vitest";
import { BACKUPS, Site } from "./site.ts";

const HOSTS = ["zk1", "zk2", "zk3"];

test("apply installs three hosts over ssh, stops at mistakes, and rebuilds a dead host", {
  timeout: 600_000,
}, async () => {
  const site = await Site.start(...HOSTS);
  await site.root("zk3", "useradd --system agent");
  await site.operator(
    `mkdir -p ensemble/files; touch ensemble/files/{kept,deleted}.txt
    menagerie init ${HOSTS.join(" ")} --backup-to ${BACKUPS}; cp ensemble/zoo.cfg first.cfg
    rm ensemble/{files,zk3}/deleted.txt; touch ensemble/zk1/notes.txt`,
  );
  await site.root("zk1", "install -D /dev/null /var/lib/zookeeper/other");
  expect(await site.stoppedApply()).toContain("/var/lib/zookeeper is not empty");
  await site.root("zk1", "mv /var/lib/zookeeper/{other,lost+found}");
  expect(await site.apply()).not.toContain("Warning");
  expect(await site.operator("cd ensemble/zk1; echo *.txt")).toBe("README.txt kept.txt notes.txt\n");
  for (const host of HOSTS) await site.root(host, `sudo -u zookeeper test -w ${BACKUPS}`);

  const stoppedBy = async (line: string): Promise<string> => {
    await site.operator(`echo ${line} >>ensemble/zoo.cfg`);
    const text = await site.stoppedApply();
    await site.operator("cp first.cfg ensemble/zoo.cfg");
    return text;
  };
  expect(await stoppedBy("maxSessionTimeout=2min")).toMatch(/2min.*No host was changed/s);
  expect(await stoppedBy("backup.to=/var/backups/zookeeper")).toMatch(
    /zk2 does not see.*No host was changed/s,
  );
  expect(await site.starts(HOSTS)).toEqual([1, 1, 1]);
  // No check can tell that the server may not open this port.
  expect(await stoppedBy("clientPort=22")).toContain("has its old files again");
  expect((await site.starts(HOSTS)).sort()).toEqual([1, 1, 3]);

  await site.eventually("menagerie status --cluster");
  await site.operator("menagerie create /kept");
  await site.control("destroy", "zk1");
  await site.control("boot", "zk1");
  await site.apply();
  await site.operator("menagerie get /kept --server zk1:2281");
  await site.expectEnsemble(HOSTS);
});

test("apply works with a RemoteCommand, and survives a hangup under nohup with a shared connection", {
  timeout: 300_000,
}, async () => {
  const site = await Site.start("zk1");
  // The host's command waits for the hangup, which therefore arrives during a step.
  await site.root(
    "zk1",
    `mount -t tmpfs own /opt/menagerie/bin; cd /opt/menagerie/bin; chmod 777 /mnt/shared
    printf '%s\\n' '#!/bin/sh' 'cd /mnt/shared; touch begun; until [ -e sent ]; do sleep 0.1; done' >menagerie; chmod 755 menagerie`,
  );
  const output = await site.operator(`menagerie init zk1 --backup-to ${BACKUPS} >/dev/null
    printf '%s\\n' 'RemoteCommand false' 'ControlMaster auto' 'ControlPath ~/.ssh/%C' 'ControlPersist 60' >.ssh/config
    on_host() { ssh -o RemoteCommand=none zk1 "$@"; }; on_host true
    setsid nohup menagerie apply --dry-run <<<s3cr3t >out 2>&1 &
    until on_host test -e /mnt/shared/begun; do kill -0 $!; done
    kill -HUP -- -$!; on_host touch /mnt/shared/sent; wait $!; cat out`);
  expect(output).toContain("create the ensemble");
});
