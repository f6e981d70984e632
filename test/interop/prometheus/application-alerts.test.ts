import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { addDeadLetters, startBrokenShop } from "../../support/applications.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

const RULES = fileURLToPath(new URL("../../../docs/prometheus/application-alerts.yml", import.meta.url));

function promtool(args: readonly string[], input = ""): void {
  const { status, stdout, stderr } = spawnSync("promtool", args, { input, encoding: "utf8" });
  expect(status, stdout + stderr).toBe(0);
}

/** Expects these alerts after 15 minutes of the samples, each of which `valuesOf` turns into a series. */
function expectAlerts(
  text: string,
  expected: readonly string[],
  valuesOf: (sample: string, value: string) => string,
  severity = ".*",
) {
  const samples = text.split("\n").flatMap((line) => /^(\w.*) (\S+)$/.exec(line)?.slice(1).join("\n") ?? []);
  const test = {
    interval: "1m",
    input_series: samples
      .map((sample) => sample.split("\n") as [string, string])
      .map(([series, value]) => ({ series, values: valuesOf(series, value) })),
    promql_expr_test: [
      {
        expr: `count by (alertname, path) (ALERTS{alertstate="firing",severity=~"${severity}"})`,
        eval_time: "15m",
        exp_samples: expected.map((alert) => {
          const [name, path = ""] = alert.split(" ");
          return {
            labels: `{alertname="Menagerie${name}"${path && `,path=${JSON.stringify(path)}`}}`,
            value: 1,
          };
        }),
      },
    ],
  };
  const file = join(temporaryDirectory("alerts"), "test.yml");
  writeFileSync(file, JSON.stringify({ rule_files: [RULES], tests: [test] }));
  promtool(["test", "rules", file]);
}

test("promtool accepts the command's gauges, and each rule fires for its own fault only", async () => {
  await using server = await startWithDashboard();
  const zk = await server.client();
  await startBrokenShop(zk, "/shop");
  await addDeadLetters(zk, '/shop/a"b\\c', 1);
  for (const [name, fee] of Object.entries({ fees: "3", limits: 3 })) {
    await zk.putJson(`/shop/${name}.schema.json`, { properties: { fee: { type: "number" } } });
    await zk.putJson(`/shop/${name}`, { fee });
  }
  let text = "";
  const isSettled = async (): Promise<boolean> => {
    text = (await runMenagerie(["apps", "--prometheus", "--server", server.address])).out;
    return [/failing_workers.*tenants"} 1/, /unowned.*tenants"} 1/, /unowned.*outbox"} 0/].every((each) =>
      each.test(text),
    );
  };
  await until("the workers have their partitions", isSettled, 30_000);
  promtool(["check", "metrics"], text);
  promtool(["check", "rules", RULES]);
  const recorded = [
    "ConfigurationInvalid /shop/fees",
    "DeadLetters /shop/orders",
    'DeadLetters /shop/a"b\\c',
    "ScheduledJobFailed /shop/jobs/cleanup",
    "PartitionsWithoutOwner /shop/tenants",
    "PartitionHandlerFailing /shop/tenants",
    "ServiceWithoutInstances /shop/directory/billing",
  ];
  expectAlerts(text, recorded, (_, value) => `${value}+0x15`);
  const faults: readonly (readonly [alert: string, sample: RegExp, values: string])[] = [
    ["QueueStalled /shop/mails", /oldest_waiting.*mails/, "900+60x15"],
    ["QueueJobStuck /shop/mails", /oldest_taken.*mails/, "60+60x15"],
    ["ScheduledJobOverrunning /shop/jobs/report", /overrunning.*report/, "1+0x15"],
    ["ScheduledJobOverdue /shop/jobs/report", /last_run_age.*report/, "100000+0x15"],
    ["GroupWithoutWorkers /shop/outbox", /group_workers.*outbox/, "0+0x15"],
    ["ServiceVanished /shop/directory/web", /service_instances.*web/, "1 1 stale"],
    ["ApplicationSearchStale", /search_timestamp/, "0+0x15"],
  ];
  const all = [...recorded, ...faults.map(([alert]) => alert)];
  expectAlerts(
    text,
    all,
    (series, value) => faults.find(([, sample]) => sample.test(series))?.[2] ?? `${value}+0x15`,
  );
  const failed = await runMenagerie(["apps", "/missing", "--prometheus", "--server", server.address]);
  expectAlerts(failed.out, ["ApplicationSearchIncomplete"], (_, value) => `${value}+0x15`);
  expect(new Set(readFileSync(RULES, "utf8").match(/- alert: \w+/g)).size).toBe(
    new Set(all.map((each) => each.split(" ")[0])).size + 2,
  );
});

test("a paused queue is not stalled", () => {
  const text = ["/paused", "/stalled"].map((path) => {
    const labels = `{root="/",kind="queue",path="${path}"}`;
    return `menagerie_app_queue_oldest_waiting_age_seconds${labels} 1000\nmenagerie_app_queue_paused${labels} ${+(path === "/paused")}\n`;
  });
  const search =
    'menagerie_apps_search_timestamp_seconds{root="/"} 900\nmenagerie_apps_search_complete{root="/"} 1\n';
  expectAlerts(search + text.join(""), ["QueueStalled /stalled"], (_, value) => `${value}+0x15`);
});

const searchOf = (ensemble: string, values: string): string =>
  `menagerie_apps_search_complete{root="/",ensemble="${ensemble}"} ${values}\n`;
const serviceOf = (ensemble: string, values: string): string =>
  `menagerie_app_service_instances{root="/",ensemble="${ensemble}",kind="service",path="/web"} ${values}\n`;
const asSeries = (_: string, values: string): string => values.replaceAll(",", " ");

test.each([
  ["have never arrived", "up 1+0x15"],
  [
    "of one ensemble have gone",
    searchOf("eu", "1+0x15") + searchOf("us", "1,stale") + serviceOf("us", "1,stale"),
  ],
])("one alert fires if the gauges %s", (_, text) => {
  expectAlerts(text, ["ApplicationGaugesMissing"], asSeries);
});

test.each([
  ["that is deleted as its alert advises", "2,0+0x5,stale", "warning"],
  ["that never had an instance, and is deleted", "0+0x5,stale", "warning"],
  ["whose container is deleted after its last instance", "2,2,0,stale", "critical"],
  ["that does so after an earlier outage", "2,0+0x4,2,2,0,stale", "critical"],
])("a service %s has only one alert", (_, values, severity) => {
  const text = searchOf("eu", "1+0x15") + serviceOf("eu", values);
  for (const each of ["warning", "critical"])
    expectAlerts(text, each === severity ? ["ServiceVanished /web"] : [], asSeries, each);
});
