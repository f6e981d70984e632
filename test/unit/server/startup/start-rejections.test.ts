import { expect, test } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { virtualConfig } from "../../../../sim/virtual/virtual-config.ts";
import { DiskError } from "../../../../src/base/ports.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import { checkStart } from "../../../../src/server/startup/check-start.ts";
import { withRoom } from "../../../../src/server/startup/make-room.ts";
import { rejectNonMember } from "../../../../src/server/startup/prepare-start.ts";
import { startFailure } from "../../../../src/server/startup/start-failure.ts";
import { logNames, snapshotNames } from "../../../../src/storage/directory/file-names.ts";
import { rejectInaccessible } from "../../../../src/storage/recovery/recovery-rejections.ts";
import { StartRejectedError } from "../../../../src/storage/start-rejected-error.ts";
import { writeHistory } from "../../../support/data/storage-history.ts";
import { newConfig } from "../../../support/servers/server-parts.ts";
import { RecordedLog } from "../../../support/servers/test-server.ts";

const configOf = (entries: object = {}) =>
  virtualConfig({ dataDir: "/data", clientPort: "2181", ...entries }, 1);

test.each([
  ["directory-missing", 3, undefined],
  ["directory-inaccessible", 3, undefined],
  ["directory-in-use", 3, undefined],
  ["data-inaccessible", 3, undefined],
  ["log-gap", 1, undefined],
  ["misplaced-log", 1, "files-misplaced"],
  ["misplaced-snapshot", 1, "files-misplaced"],
])("%s exits with %i", (reason, exitCode, code) => {
  const cause = new StartRejectedError(reason, "Wrong.", { fixes: "Fix it." });
  expect(startFailure(cause, configOf())).toMatchObject({
    exitCode,
    code,
    message: "Wrong. Fix it.",
    cause: { finding: "Wrong." },
  });
});

test("an unlisted id names the file that has the server lines", () => {
  const config = newConfig({
    files: { serverId: 4, dataDir: "/data", configFile: "zoo.cfg" },
    ensemble: {
      isDistributed: true,
      dynamicConfigFile: "zoo.dynamic",
      membership: { servers: [{ id: 1 }, { id: 2 }] },
    },
  });
  expect(() => rejectNonMember(config)).toThrow("zoo.dynamic lists server.1, server.2");
});

test.each([
  {
    "admin.enableServer": "true",
    "admin.forceHttps": "true",
    "ssl.quorum.keyStore.location": "/missing/key.pem",
    "ssl.quorum.trustStore.location": "/missing/key.pem",
  },
  {
    "metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
    "metricsProvider.httpsPort": "7001",
    "metricsProvider.ssl.keyStore.location": "/missing/key.pem",
    "metricsProvider.ssl.trustStore.location": "/missing/key.pem",
  },
])("the check finds the missing key store of an HTTP port (%#)", async (entries) => {
  const config = configOf({ ...entries, dataDir: "/missing/data" });
  await expect(checkStart(config, new RecordedLog())).rejects.toThrow("/missing/key.pem");
});

test.each([
  ["/data/version-2/x", 4],
  ["/logs/version-2/x", 4],
  ["/data-other/x", 7],
])("a quota that stays exceeded at %s leaves %i of 7 snapshots", async (path, count) => {
  const { disk, directory } = await writeHistory([10, 20, 30, 40, 50, 60]);
  await directory.release();
  await disk.makeDirectory("/logs/version-2");
  for (const { name } of logNames(await disk.list(directory.logDir))) {
    disk.put(`/logs/version-2/${name}`, await disk.readFile(`${directory.logDir}/${name}`));
    await disk.remove(`${directory.logDir}/${name}`);
  }
  const clock = new VirtualClock({ wallMs: 1_700_000_000_000 });
  const log = new RecordedLog();
  const config = configOf({
    dataLogDir: "/logs",
    "autopurge.purgeInterval": "1",
    "autopurge.snapRetainCount": "4",
    "history.keep": "7d",
  });
  const step = () => Promise.reject(rejectInaccessible(new DiskError("EDQUOT", "write", path)));
  await expect(
    withRoom(config, { disk, clock, timer: clock, log, rng: createPrng(1) }, step),
  ).rejects.toThrow("has not made enough room");
  expect(snapshotNames(await disk.list(directory.snapDir))).toHaveLength(count);
  expect(log.messages("warn").filter((line) => line.startsWith("the disk is full"))).toHaveLength(1);
});
