import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { pod } from "../../support/servers/chart-pod.ts";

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
