import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { type Client, type ConnectOptions, connect } from "../../src/client/index.ts";
import { releasedSince } from "../support/release/releases.ts";
import { fourLetterWord } from "../support/servers/four-letter-word.ts";
import { until } from "../support/until.ts";
import { type Build, EARLIER, packedIn } from "./support/files.ts";
import { Guest } from "./support/guest.ts";
import { DEADLINE_MS } from "./support/run.ts";

const PLAIN_PORT = 2182;
const TLS_PORT = 2281;
const UNITS = "/opt/menagerie/lib/node_modules/menagerie/deploy";
// The guest's ports are forwarded, so `apply` could not reach them by its name. These run the same host script.
const INSTALL = "scp -rp ensemble/guest guest:setup && ssh guest 'sh setup/install.sh && rm -r setup'";
const SEND_CERTIFICATES = "sh ensemble/update-certs.sh guest";
const MIB = 2 ** 20;

const guest = new Guest();
/** The acknowledged writes of the present installation. */
let written: string[] = [];

beforeAll(() => guest.start([PLAIN_PORT, TLS_PORT]));
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.log(await guest.run("journalctl --lines 60"));
});
afterAll(() => guest.stop());

const eventually = <T>(what: string, probe: () => Promise<T | false>) =>
  until(what, probe, DEADLINE_MS, 1000);
const property = (name: string, unit = "zookeeper") => guest.run(`systemctl show -P ${name} ${unit}`);
const menagerie = (build: Build, line: string) =>
  guest.operate(`node "$1/package/dist/bin/menagerie.js" ${line}`, packedIn(build));

function certificateOf(name: string): { ca: string; cert: string; key: string } {
  const read = (file: string) => readFileSync(join(guest.directory, "ensemble/certs", name, file), "utf8");
  return { ca: read("truststore.pem"), cert: read("keystore.pem"), key: read("keystore.pem") };
}

function session(port: number, options: ConnectOptions = {}): Promise<Client> {
  const deadlines = { sessionTimeoutMs: DEADLINE_MS, connectDeadlineMs: DEADLINE_MS };
  return connect(`127.0.0.1:${guest.port(port)}`, { ...deadlines, ...options });
}

const asAdmin = () => session(TLS_PORT, { tls: certificateOf("admin") });

/** Checks that the server has exactly the acknowledged writes, and adds one. */
async function verifyAndWrite(opening: Promise<Client>): Promise<void> {
  await using zk = await opening;
  if (written.length === 0) await zk.create("/writes");
  expect((await zk.children("/writes")).children.toSorted()).toEqual(written.toSorted());
  await zk.create(`/writes/${written.length}`);
  written.push(String(written.length));
}

/** npm runs on this machine, because it would take a minute in the guest. */
async function installPackage(build: Build): Promise<void> {
  const script = `npm install --global --prefix menagerie --offline --no-update-notifier "$1"/*.tgz
    tar -c menagerie | ssh guest 'rm -rf /opt/menagerie && tar -x -C /opt'`;
  await guest.operate(script, packedIn(build));
}

/** Runs the commands in a command's output that begin with one of these programs. */
async function follow(advice: string, programs: string): Promise<void> {
  await guest.operate(advice.match(new RegExp(`^  (${programs}) .*`, "gm"))!.join("\n"));
}

async function removeServer(): Promise<void> {
  await guest.run(`systemctl disable --now zookeeper
    rm -r /etc/zookeeper /etc/zookeeper.apply /var/lib/zookeeper /var/backups/zookeeper /etc/systemd/system/zookeeper.service
    systemctl daemon-reload`);
  await guest.operate("rm -r ensemble");
  written = [];
}

describe.each(EARLIER)("a server from the init of %s", (release) => {
  afterAll(removeServer);

  test("is installed with its own commands", async () => {
    await installPackage(release);
    const needsLocation = releasedSince("b19d27691").includes(release);
    const flags = needsLocation ? "--backup-to /var/backups/zookeeper" : "";
    const advice = await menagerie(release, `init guest ${flags}`);
    if (advice.includes("menagerie apply")) await guest.operate(INSTALL);
    else await follow(advice, "scp|ssh");
    await verifyAndWrite(asAdmin());
  });

  test("serves while the current package replaces its own", async () => {
    await installPackage("current");
    await verifyAndWrite(asAdmin());
  });

  test("restarts only if it had no revocation lists, and keeps its data", async () => {
    const pid = await property("MainPID");
    await menagerie("current", `certs revoke --dir ensemble && ${SEND_CERTIFICATES}`);
    expect((await property("MainPID")) !== pid).toBe(release === "3f77f50c");
    await verifyAndWrite(asAdmin());
  });

  test("then rejects a revoked certificate without a restart", async () => {
    const pid = await property("MainPID");
    const reply = (name: string) =>
      fourLetterWord(guest.port(TLS_PORT), "ruok", DEADLINE_MS, "127.0.0.1", certificateOf(name));
    await menagerie("current", "certs client billing --dir ensemble");
    expect(await reply("billing")).toBe("imok");
    await menagerie("current", `certs revoke billing --dir ensemble && ${SEND_CERTIFICATES}`);
    await eventually("the certificate is rejected", async () => /CERT_REVOKED/.test(await reply("billing")));
    expect([await reply("admin"), await property("MainPID")]).toEqual(["imok", pid]);
  });
});

describe("a server from init", () => {
  beforeAll(() => installPackage("current"));
  afterAll(removeServer);

  test("is installed by the host script, and keeps its configuration private", async () => {
    await menagerie("current", `init guest --backup-to /var/backups/zookeeper && ${INSTALL}`);
    await verifyAndWrite(asAdmin());
    await eventually("systemd shows that it serves", async () =>
      /^Serving/.test(await property("StatusText")),
    );
    expect(await guest.run("stat -c '%U %a' /etc/zookeeper/zoo.cfg{,.bak} | uniq")).toBe("zookeeper 600");
  });

  test("can be examined as the recovery guide shows", async () => {
    const guide = readFileSync(join(packedIn("current"), "package/docs/guides/recovery.md"), "utf8");
    const script = `${/^on\(\).*/m.exec(guide)}; on guest recover /etc/zookeeper/zoo.cfg --json`;
    expect(JSON.parse(await guest.operate(script))).toMatchObject({ members: [{ id: 1, isRunning: true }] });
  });

  test("sees the renewed certificate of a proxy that is set up as the guide shows", async () => {
    const guide = readFileSync(join(packedIn("current"), "package/docs/guides/proxy.md"), "utf8");
    const setUp = /^groupadd .*?(?=^```)/ms.exec(guide)![0];
    // Unlike a real renewal, each certificate has its own name, which shows the one in use.
    const issue = (name: string) =>
      menagerie(
        "current",
        `certs client ${name} --dir ensemble && scp ensemble/certs/${name}/*store.pem guest:`,
      );
    const identity = () =>
      guest.run("/opt/menagerie/bin/zkCli -server 127.0.0.1:2181 -timeout 600000 whoami");
    await issue("first");
    await guest.run(`cp ${UNITS}/menagerie-proxy.service /etc/systemd/system/
      echo MENAGERIE_SERVER=guest:${TLS_PORT} >/etc/zookeeper/proxy.env
      ${setUp}`);
    const pid = await property("MainPID", "menagerie-proxy");
    expect(await eventually("the proxy serves", identity)).toContain("CN=first");
    await issue("second");
    await guest.run(/^install .*/m.exec(setUp)![0]);
    await eventually("the proxy presents the new certificate", async () =>
      /CN=second/.test(await identity()),
    );
    expect(await property("MainPID", "menagerie-proxy")).toBe(pid);
    await guest.run(
      "systemctl stop menagerie-proxy; rm -r /etc/systemd/system/menagerie-proxy.*; systemctl daemon-reload",
    );
  });

  test("is restarted after a crash", async () => {
    await guest.run("systemctl kill --signal KILL zookeeper");
    await verifyAndWrite(asAdmin());
    expect(await property("NRestarts")).toBe("1");
  });

  test("starts with its data after a reboot", async () => {
    await guest.reboot();
    await verifyAndWrite(asAdmin());
    expect(await guest.run("journalctl --boot -1 --unit zookeeper --lines 5")).toContain(
      "Deactivated successfully",
    );
  });
});

describe("the units in deploy/", () => {
  beforeAll(async () => {
    await guest.run(`cp ${UNITS}/*.service /etc/systemd/system/
      install -d -o zookeeper /etc/zookeeper
      cd /etc/zookeeper
      printf '%s\\n' dataDir=/tmp/zookeeper clientPort=${PLAIN_PORT} maxSessionTimeout=${DEADLINE_MS} >zoo.cfg
      printf '%s\\n' ZK_SERVER_HEAP=300 SERVER_JVMFLAGS=-Dzookeeper.4lw.commands.whitelist=ruok >java.env
      systemctl start zookeeper`);
  });

  test("apply java.env", async () => {
    await verifyAndWrite(session(PLAIN_PORT));
    expect(await fourLetterWord(guest.port(PLAIN_PORT), "ruok", DEADLINE_MS)).toBe("imok");
    expect(await guest.run(`cat /proc/${await property("MainPID")}/environ`)).toContain("old-space-size=300");
    await guest.run("rm /etc/zookeeper/java.env");
  });

  test("protect the system's directories, but not the usual ones of a server", async () => {
    const probe = "find /etc /usr /etc/zookeeper /usr/local /home -maxdepth 0 ! -writable";
    expect(await guest.run(`nsenter --mount --target ${await property("MainPID")} ${probe}`)).toBe(
      "/etc\n/usr",
    );
  });

  test.each(["MemoryHigh=256M MemoryMax=infinity", "MemoryHigh=infinity MemoryMax=256M"])(
    "keep the data in /tmp over a restart, and under %s reject what does not fit",
    async (limits) => {
      await guest.run(`systemctl set-property zookeeper ${limits}; systemctl restart zookeeper`);
      await verifyAndWrite(session(PLAIN_PORT));
      await using zk = await session(PLAIN_PORT);
      const paths: string[] = [];
      const fill = async () => {
        while (paths.length < 256) {
          await zk.create(`/large-${paths.length}`, { data: new Uint8Array(MIB / 2) });
          paths.push(`/large-${paths.length}`);
        }
      };
      await expect(fill()).rejects.toMatchObject({ code: "APIERROR" });
      // The limit is 32 MiB.
      expect(paths.length).toBeGreaterThan(48);
      expect(paths.length).toBeLessThanOrEqual(64);
      await Promise.all(paths.map((path) => zk.delete(path)));
      await verifyAndWrite(session(PLAIN_PORT));
      expect(await property("NRestarts")).toBe("0");
    },
  );

  test("start the proxy as soon as its port is free", async () => {
    await guest.run(`echo MENAGERIE_SERVER=127.0.0.1:${PLAIN_PORT} >/etc/zookeeper/proxy.env
      systemd-run --unit occupant --socket-property ListenStream=127.0.0.1:2181 true`);
    await expect(guest.run("systemctl start menagerie-proxy")).rejects.toThrow("exited with error code");
    await guest.run("systemctl stop occupant.socket");
    await eventually(
      "the proxy runs",
      async () => (await property("SubState", "menagerie-proxy")) === "running",
    );
    expect(await guest.run("/opt/menagerie/bin/menagerie ls -1 /writes --server 127.0.0.1:2181")).toBe(
      written.join("\n"),
    );
  });
});

describe("limited memory and a failing disk", () => {
  const DATA = "/mnt/data";
  const limit = (settings: string) => guest.run(`systemctl set-property --runtime zookeeper ${settings}`);
  const journal = async () =>
    guest.run(
      `journalctl --sync; journalctl -o cat _SYSTEMD_INVOCATION_ID=${await property("InvocationID")}`,
    );
  const switchDisk = (target: string) =>
    guest.run(`dmsetup load data --table "0 524288 ${target}"; dmsetup resume --nolockfs --noflush data`);

  async function restart(): Promise<void> {
    await guest.run("systemctl restart zookeeper");
    await verifyAndWrite(session(PLAIN_PORT));
  }

  /** Writes until the server ends, and returns its log. */
  async function writeUntilExit(zk: Client): Promise<string> {
    const data = new Uint8Array(100_000);
    const writing = (async () => {
      for (;;) await zk.set("/writes", data);
    })();
    await expect(writing).rejects.toMatchObject({ name: "ConnectionError" });
    await eventually("the server has ended", async () => (await property("ActiveState")) === "failed");
    return journal();
  }

  /** A session that must not wait for the ended server when it closes. */
  async function doomedSession(): Promise<Client> {
    const zk = await session(PLAIN_PORT);
    abandoned.push(zk);
    return zk;
  }
  const abandoned: Client[] = [];

  beforeAll(async () => {
    await installPackage("current");
    const script = `truncate -s 256M data.img; mkfs.ext4 -q -b 4096 -N 128 -m 0 -e remount-ro data.img
      tar -cSz data.img | ssh guest 'tar -xz -C /var'
      scp "$1" guest:`;
    await guest.operate(script, join(import.meta.dirname, "support/watchers.mjs"));
    const settings = `dataDir=${DATA} clientPort=${PLAIN_PORT} maxSessionTimeout=${DEADLINE_MS} maxClientCnxns=0`;
    await guest.run(`id zookeeper || useradd --system zookeeper
      systemctl stop menagerie-proxy zookeeper || true
      modprobe -a loop dm-flakey
      losetup /dev/loop0 /var/data.img
      dmsetup create --noudevsync data --table "0 524288 linear /dev/loop0 0"
      dmsetup mknodes
      mount --mkdir /dev/mapper/data ${DATA}
      chown zookeeper ${DATA}
      install -d -o zookeeper /etc/zookeeper
      printf '%s\\n' ${settings} admin.enableServer=false preAllocSize=1024 >/etc/zookeeper/zoo.cfg
      rm -rf /etc/systemd/system.control
      sed s/^Restart=.*/Restart=no/ ${UNITS}/zookeeper.service >/etc/systemd/system/zookeeper.service
      systemctl daemon-reload`);
    written = [];
    await limit("MemoryMax=320M");
    await restart();
  });
  afterAll(() => Promise.all(abandoned.map((zk) => zk.close())));

  test("500 watchers of a large value all get it, within 320 MiB", async () => {
    // The kernel's limit for all sockets grows with the machine. This is that of 16 GiB.
    const output = await guest.run(`sysctl -q net.ipv4.tcp_mem="188000 251000 377000"
      tc qdisc add dev lo root tbf rate 500mbit burst 256kb limit 16mb
      node watchers.mjs ${PLAIN_PORT} 500 1 /sys/fs/cgroup/system.slice/zookeeper.service
      tc qdisc delete dev lo root`);
    const { replies, grownMib, peakMib } = JSON.parse(output);
    expect(replies).toBe(500);
    expect(grownMib, output).toBeLessThan(80);
    expect(peakMib, output).toBeLessThan(0.92 * 320);
    expect(await journal()).toContain("large reads wait");
  });

  test("a limit that is lowered or raised at run time takes effect", async () => {
    const resize = async (from: number, to: number) => {
      await limit(`MemoryMax=${to}M`);
      const line = `the memory limit has changed from ${from} MiB to ${to} MiB`;
      await eventually("the server has noticed", async () => (await journal()).includes(line));
    };
    await using zk = await session(PLAIN_PORT);
    const create = (index: number) => zk.create(`/large-${index}`, { data: new Uint8Array(MIB / 2) });
    for (let index = 0; index < 70; index++) await create(index);
    // That leaves the tree 32 MiB, and it has 35.
    await resize(320, 256);
    await expect(create(70)).rejects.toMatchObject({ code: "APIERROR" });
    expect(await journal()).toContain("the tree is full");
    await zk.create("/lock", { mode: "ephemeral" });
    await resize(256, 512);
    await create(70);
  });

  test.each(["MemoryHigh=112M", "MemoryMax=112M"])(
    "a large command stops itself under %s, although the machine has swap",
    async (setting) => {
      const output = await guest.run(`fallocate -l 256M /swap; chmod 600 /swap; mkswap -q /swap; swapon /swap
        sysctl -q vm.swappiness=0
        systemd-run --quiet --scope -p ${setting} \\
          /opt/menagerie/bin/menagerie export / /tmp/export.json --server 127.0.0.1:${PLAIN_PORT} 2>&1 || true
        swapoff /swap`);
      expect(output).toMatch(/stopped unfinished .* memory limit of 112 MiB/);
    },
  );

  test("a frozen disk lets reads go on, and the waiting write then succeeds", async () => {
    await using writer = await session(PLAIN_PORT);
    await using reader = await session(PLAIN_PORT);
    await guest.run(`fsfreeze --freeze ${DATA}`);
    const creating = writer.create("/frozen");
    const threads = `/proc/${await property("MainPID")}/task/*/stat`;
    await eventually("the write hangs", async () => (await guest.run(`cat ${threads}`)).includes(") D "));
    expect((await reader.children("/")).children).not.toContain("frozen");
    await guest.run(`fsfreeze --unfreeze ${DATA}`);
    await creating;
  });

  test("a disk that fails its writes ends the server, and a power cut then loses nothing", async () => {
    const zk = await doomedSession();
    await switchDisk("flakey /dev/loop0 0 0 100 1 error_writes");
    expect(await writeUntilExit(zk)).toMatch(/The disk is failing|mounted read-only/);
    // The unmount cannot write what is still in the page cache.
    await guest.run(`umount ${DATA}`);
    await switchDisk("linear /dev/loop0 0");
    await guest.run(`mount /dev/mapper/data ${DATA}`);
    await restart();
  });

  test("a disk that turns read-only ends it too", async () => {
    const zk = await doomedSession();
    await guest.run("echo test >/sys/fs/ext4/dm-0/trigger_fs_error");
    expect(await writeUntilExit(zk)).toMatch(/The disk is failing|mounted read-only/);
    await guest.run(`umount ${DATA}; mount /dev/mapper/data ${DATA}`);
    await restart();
  });

  test("a disk that is full ends it too", async () => {
    const zk = await doomedSession();
    await guest.run(`fallocate -l 256M ${DATA}/other || true`);
    expect(await writeUntilExit(zk)).toContain("The disk is full");
    await guest.run(`rm ${DATA}/other`);
    await restart();
  });

  test("a disk without free inodes is named as such at the start", async () => {
    await guest.run(`systemctl stop zookeeper; mkdir ${DATA}/many; touch ${DATA}/many/{1..128} 2>&1 || true`);
    await expect(guest.run("systemctl start zookeeper")).rejects.toThrow();
    expect(await journal()).toContain("has no inodes left");
    await guest.run(`rm -r ${DATA}/many`);
    await restart();
  });
});
