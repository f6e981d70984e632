// Prometheus's own rule tester evaluates the alerts that depend on clocks, with scrapes that no real test could wait for.
import { spawnSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { RULES } from "./prometheus-process.ts";

const YEAR_S = 365 * 86_400;

/** Checks the alert after four hours. Each series is in promtool's notation, with one sample a minute. */
function expectAlert(name: string, isFiring: boolean, series: Record<string, string>): void {
  const folder = temporaryDirectory("promtool");
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const expr = `count(ALERTS{alertname="Menagerie${name}",alertstate="firing"}) or vector(0)`;
  const test = {
    interval: "1m",
    input_series: Object.entries(series).map(([each, values]) => ({ series: each, values })),
    promql_expr_test: [{ expr, eval_time: "4h", exp_samples: [{ labels: "{}", value: Number(isFiring) }] }],
  };
  writeFileSync(join(folder, "alerts.yml"), RULES);
  writeFileSync(join(folder, "test.yml"), JSON.stringify({ rule_files: ["alerts.yml"], tests: [test] }));
  const { status, stdout, stderr } = spawnSync("promtool", ["test", "rules", "test.yml"], {
    cwd: folder,
    encoding: "utf8",
  });
  expect(status, stdout + stderr).toBe(0);
}

it.each([
  { aheadS: [0, 9], scrapeS: [0, 9.5], isFiring: false },
  { aheadS: [YEAR_S, YEAR_S + 4], scrapeS: [0, 0], isFiring: false },
  { aheadS: [0, 6], scrapeS: [9.5, 0.1], isFiring: true },
])(
  "clocks that seem $aheadS s ahead in scrapes of $scrapeS s: $isFiring",
  ({ aheadS, scrapeS, isFiring }) => {
    const series = [0, 1].flatMap((at) => [
      [`menagerie_clock_seconds{job="zookeeper",instance="${at}"}`, `${aheadS[at]}+60x240`],
      [`scrape_duration_seconds{job="zookeeper",instance="${at}"}`, `${scrapeS[at]}+0x240`],
    ]);
    expectAlert("ClocksDiffer", isFiring, Object.fromEntries(series));
  },
);

it.each([
  ["0+0x240", true],
  ["0+60x240", false],
])("a backup that is dated a year ahead does not count beside the backups %s", (values, isFiring) => {
  expectAlert("BackupOverdue", isFiring, {
    'backup_last_success_time{job="zookeeper",instance="0"}': `${YEAR_S}+0x240`,
    'backup_last_success_time{job="zookeeper",instance="1"}': values,
  });
});
