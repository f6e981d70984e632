import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { Checkout, freePort } from "../../support/repository/checkout.ts";
import { pod } from "../../support/servers/chart-pod.ts";
import { ServerProcess } from "../../support/servers/server-process.ts";

it("a restore keeps the backup's ephemeral znodes only with endSessions=false", async () => {
  const checkout = await Checkout.create();
  onTestFinished(() => checkout.remove());
  const program = checkout.path("dist/bin/zk-server.js");
  const server = new ServerProcess("menagerie", { program }, await freePort());
  onTestFinished(() => server.dispose());
  await server.start();
  const zk = await connect(server.address, { sessionTimeoutMs: 30_000 });
  await zk.create("/lock", { mode: "ephemeral" });
  await zk.close({ session: "keep" });
  await server.kill();
  const backups = join(server.directory, "backups");
  expect((await runMenagerie(["backup", backups, "--data-dir", server.dataDir])).code).toBe(0);

  for (const sessions of ["keep", "end"]) {
    const { root, write, run } = pod();
    const dataDir = join(root, "data");
    mkdirSync(dataDir);
    write("bin/menagerie", `#!/bin/sh\nexec node ${checkout.path("dist/bin/menagerie.js")} "$@"`);
    write("chart/zoo.cfg", `dataDir=${dataDir}\ninitLimit=10\nsyncLimit=5\nmember.seeds=127.0.0.1:2181\n`);
    const status = run("restore.sh", {
      MEMBER_ADDRESS: "127.0.0.1:2888:3888;2181",
      BOOTSTRAP_UNTIL: "2999-01-01T00:00:00Z",
      RESTORE_FROM: backups,
      RESTORE_SESSIONS: sessions,
    });
    const { out } = await runMenagerie(["ls", "/", "--data-dir", dataDir]);
    expect([status, out.includes("zookeeper"), out.includes("lock")]).toEqual([0, true, sessions === "keep"]);
  }
});

it("a rollback to a release whose restore was abandoned keeps the data written since", () => {
  const { root, write, run, has } = pod();
  const restoring = { RESTORE_FROM: "s3://bucket/zk", BOOTSTRAP_UNTIL: "2999-01-01T00:00:00Z" };
  write(
    "bin/menagerie",
    `#!/bin/sh\nmkdir ${root}/data/version-2; touch ${root}/data/version-2/part; exit 1`,
  );
  write("bin/zkServer.sh", `#!/bin/sh\ncd ${root}/data; mkdir -p version-2; touch myid version-2/log.1`);
  mkdirSync(join(root, "data"));
  expect(run("restore.sh", restoring)).toBe(1);
  expect(has("data/version-2/part")).toBe(true);

  // An upgrade removes `restore`, and a rollback adds it again.
  expect(run("start.sh")).toBe(0);
  const isPartKept = has("data/version-2/part");
  run("restore.sh", restoring);
  expect({ isPartKept, isLogKept: has("data/version-2/log.1") }).toEqual({
    isPartKept: false,
    isLogKept: true,
  });
});

it.each([
  { before: "log", after: "log", lost: [], status: 0 },
  { before: "log", after: "log", lost: ["data", "log"], status: 0 },
  { before: "", after: "log", lost: [], status: 2 },
  { before: "log", after: "", lost: [], status: 2 },
  { before: "log", after: "log", lost: ["log"], status: 2 },
  { before: "log", after: "log", lost: ["data"], status: 2 },
  { before: "log", after: "log", lost: ["data/volume-pair"], status: 2 },
])("a server starts only with the logs that belong to its data: %j", ({ before, after, lost, status }) => {
  const { root, write, run } = pod();
  const start = (volume: string) => {
    for (const name of ["data", "log"]) mkdirSync(join(root, name), { recursive: true });
    return run("start.sh", { LOG_VOLUME: volume && join(root, volume) });
  };
  write("bin/zkServer.sh", "#!/bin/sh");
  expect(start(before)).toBe(0);
  write("data/version-2/snapshot.0");
  write(`${before || "data"}/version-2/log.1`);
  for (const name of lost) rmSync(join(root, name), { recursive: true });
  expect(start(after)).toBe(status);
});
