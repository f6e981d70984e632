import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

export const RULES = readFileSync(new URL("../../../docs/prometheus/alerts.yml", import.meta.url), "utf8");

/**
 * Runs a real Prometheus until the test ends. It scrapes `ports` and evaluates the manual's alert rules. Only their
 * `for` lines are left out, so that the test need not keep each fault up for minutes.
 * @param job further settings of the scrape job
 */
export async function startPrometheus(ports: readonly number[], job: object = {}) {
  const folder = temporaryDirectory("prometheus");
  const address = `127.0.0.1:${await freePort()}`;
  const config = {
    global: { scrape_interval: "500ms", evaluation_interval: "250ms" },
    rule_files: ["alerts.yml"],
    scrape_configs: [
      {
        ...job,
        job_name: "zookeeper",
        static_configs: [{ targets: ports.map((port) => `127.0.0.1:${port}`) }],
      },
    ],
  };
  writeFileSync(join(folder, "alerts.yml"), RULES.replace(/^ +for: .*\n/gm, ""));
  writeFileSync(join(folder, "config.yml"), JSON.stringify(config));
  const flags = ["--config.file=config.yml", "--storage.tsdb.path=data", `--web.listen-address=${address}`];
  const child = spawn("prometheus", flags, { cwd: folder, stdio: "ignore" });
  const ended = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await ended;
    rmSync(folder, { recursive: true });
  });

  /** The number of series that the expression yields now. */
  const count = async (query: string): Promise<number> => {
    const answer = await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query })}`);
    if (!answer.ok) throw new Error(await answer.text());
    return ((await answer.json()) as { data: { result: unknown[] } }).data.result.length;
  };
  const scraped = async () => (await count("count_over_time(menagerie_info[1m]) >= 3")) >= ports.length;
  await until("Prometheus has scraped every server", scraped, 60_000);
  return { count };
}
