import { writeFileSync } from "node:fs";
import { createConnection } from "node:net";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { CONDITIONS } from "../../../src/monitor/health/conditions.ts";
import { LIMIT_CHECKS } from "../../../src/monitor/health/limit-checks.ts";
import { MEMBERSHIP_CHECKS } from "../../../src/monitor/health/membership-checks.ts";
import { SECURITY_CHECKS } from "../../../src/monitor/health/security-checks.ts";
import { SETTING_CHECKS } from "../../../src/monitor/health/setting-checks.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { range } from "../../support/data/storage.ts";
import { idsOf } from "../../support/doctor/helpers.ts";
import { TestCa } from "../../support/security/test-ca.ts";
import { startInProcessServer } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";
import {
  at,
  during,
  edited,
  examine,
  healthy,
  leaderOf,
  MEMBER_FAULTS,
  newDirectory,
  running,
  UNAVOIDABLE,
  withAdmin,
} from "./member-faults.ts";
import { SERVER_FAULTS, start } from "./server-faults.ts";

const TABLE = [...MEMBER_FAULTS, ...SERVER_FAULTS];
const WAIT = { timeout: 60_000, interval: 200 };

describe("the doctor on running servers", () => {
  it("does not blame the CPU for the time that reads have waited for a limit", async () => {
    const slowReads = { zk_cnt_readlatency: 50, zk_sum_readlatency: 50_000 };
    const { findings } = await edited("follower", { ...slowReads, zk_client_limit_delays: 50 })();
    expect(findings.map(({ id }) => id)).not.toContain("reads-slow");
  });

  it("reports nothing for a healthy ensemble", async () => {
    expect(idsOf(await examine(running(healthy)), "runs-as-root")).toEqual([]);
    const intact = await edited("leader", {
      "user.name": "zookeeper",
      zk_cnt_fsynctime: 50,
      zk_sum_fsynctime: 5000,
    })();
    expect(JSON.stringify(intact.findings)).not.toContain(`${leaderOf(healthy).name}:`);
  });

  it("checks the settings that an AdminServer reports", async () => {
    const examination = await examine([await withAdmin({ forceSync: "no" })]);
    expect([idsOf(examination, ...UNAVOIDABLE), examination.gaps]).toEqual([["force-sync-off"], []]);
  });

  it("does not blame the whitelist for a query that has failed", async () => {
    const member = leaderOf(healthy);
    const word = (name: string) =>
      name === "srvr" ? member.word(name) : Promise.reject(new Error("no answer"));
    const { gaps } = await examine([{ ...member, word }]);
    expect(gaps[0]).toContain("The query mntr failed (no answer)");
    expect(gaps.join()).not.toContain("whitelist");
  });

  it("takes an abandoned TLS handshake for no failure", async () => {
    const store = join(newDirectory(), "key.pem");
    writeFileSync(store, new TestCa().issue("server"));
    const { server, port } = await startInProcessServer({
      secureClientPort: "0",
      secureClientPortAddress: "127.0.0.1",
      "ssl.keyStore.location": store,
      "ssl.trustStore.location": store,
    });
    const examination = await examine([at(port)], () => {
      createConnection(server.secureClientPort!, "127.0.0.1")
        .on("error", () => {})
        .end("\x16\x03")
        .resume();
      return until(
        "it is counted",
        async () => (await at(port).word("mntr")).includes("unsuccessful_handshake\t1"),
        30_000,
      );
    });
    expect(idsOf(examination, ...UNAVOIDABLE)).toEqual([]);
  });

  it("takes clients that arrive and stay for no reconnect storm", async () => {
    const examination = await during({}, (server) => Promise.all(range(1, 30).map(() => server.connect())));
    expect(idsOf(examination, ...UNAVOIDABLE)).toEqual([]);
  });

  it("reports what it could not examine", async () => {
    const { findings, gaps } = await during({ "4lw.commands.whitelist": "srvr" }, async () => {});
    expect([findings, gaps[0]]).toEqual([[], expect.stringContaining("Add mntr to 4lw.commands.whitelist")]);
    expect((await examine([leaderOf(healthy)])).gaps).toContain("2 of the 3 members. Name all of them.");
  });
});

it.each(TABLE)("every tool reports %s until the cause is removed", async (_, ids, provoke) => {
  const incident = await provoke();
  const deviations = (isExpected: boolean) => async () =>
    Object.entries(await incident.reports()).flatMap(([tool, reported]) =>
      ids.filter((id) => reported.includes(id) !== isExpected).map((id) => `${tool}: ${id}`),
    );
  await expect.poll(deviations(true), WAIT).toEqual([]);
  await incident.removeCause();
  await expect.poll(deviations(false), WAIT).toEqual([]);
});

it("the table provokes every condition", () => {
  expect(new Set(TABLE.flatMap(([, ids]) => ids))).toEqual(new Set(CONDITIONS.map(({ id }) => id)));
});

it("every warning and error has an alert, unless it needs a metric that Apache lacks", () => {
  const exported = [...SETTING_CHECKS, ...SECURITY_CHECKS, ...MEMBERSHIP_CHECKS, ...LIMIT_CHECKS]
    .filter(({ level }) => level === "warning")
    .map(({ id }) => id);
  const silent = CONDITIONS.filter(
    ({ id, level, alerts }) => level !== "advice" && !alerts?.length && !exported.includes(id),
  );
  expect(silent.map(({ id }) => id)).toEqual(["release-unsupported"]);
});

it("the probes of the dashboard and the commands are not failing requests", async () => {
  const { address, dashboard } = await start({});
  for (const name of ["stats", "read"] as const) await dashboard.call(name, { paths: ["/hbaseid"] });
  await dashboard.call("quota", { path: "/zookeeper" });
  await expect(dashboard.pieces("children", { path: "/brokers" })).rejects.toThrow("NONODE");
  for (const line of ["status --cluster", "top --once", "doctor", "sessions", "du", "find /"])
    await runMenagerie(`${line} --server ${address}`.split(" "));
  expect((await dashboard.call("traffic")).error_paths).toEqual([]);
});

it("the dashboard's probes are not among the top paths, but a client's are", async () => {
  const { address, dashboard } = await start({});
  await dashboard.call("stats", { paths: ["/brokers"] });
  await runMenagerie(["stat", "/app", "--server", address]);
  expect((await dashboard.call("traffic")).paths.map(({ path }) => path)).toEqual(["/app"]);
});

it("a secret that only some servers have is a difference, and its value is neither shown nor compared", async () => {
  const key = "DigestAuthenticationProvider.superDigest";
  const [none, one, other] = [
    await withAdmin({}),
    await withAdmin({ [key]: "super:MTIzNDU2Nzg5MDEyMzQ1Njc4OTA=" }),
    await withAdmin({ [key]: "super:YWJjZGVmZ2hpamtsbW5vcHFyc3Q=" }),
  ];
  const problemsOf = async (servers: (typeof none)[]) =>
    (await examine(servers)).findings.find(({ id }) => id === "settings-differ")?.problems;
  expect((await problemsOf([none, one]))?.map((text) => text.replace(/^\S+ /, ""))).toEqual([
    `has ${key}=(not set).`,
    `has ${key}=(a secret).`,
  ]);
  expect(await problemsOf([one, other])).toBeUndefined();
});

it("settings that differ only in their spelling or in a path are no finding", async () => {
  const servers = [
    await withAdmin({ "backup.interval": "60m", "backup.passwordFile": "/a", "backup.keep": "7" }),
    await withAdmin({ "backup.passwordFile": "/b" }),
  ];
  expect((await examine(servers)).findings.filter(({ id }) => id === "settings-differ")).toEqual([]);
});
