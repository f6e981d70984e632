// The programs that run beside the ensemble.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Examination } from "../../../src/monitor/health/check.ts";
import { freePort } from "../../../test/support/free-port.ts";
import { REPOSITORY } from "../../../test/support/repository/root.ts";
import { expectSoon, type FeatureCheck, type Site } from "./feature-check.ts";

/** These depend on the load of the machine, and not on the maintenance. */
const OF_THE_MACHINE = /^(\w+-slow|pause-longer-than-session|MenagerieSlowDisk|MenageriePaused)$/;
/** The run provokes these: it changes leaders, exceeds a limit and a quota, and presents a revoked certificate. */
const PROVOKED =
  /^(clients-limited|quota-nearly-used|handshakes-failing|Menagerie(FrequentElections|ClientsLimited|\w*QuotaAlmostUsed|HandshakesFailing))$/;

/** kazoo behind the proxy keeps its session. */
export async function checkProxy({ installation }: Site): Promise<FeatureCheck> {
  const program = join(REPOSITORY, "reliability/soak/maintenance/kazoo-program.py");
  installation.run("kazoo", ["python3", program, installation.proxy.address], {
    PYTHONPATH: join(REPOSITORY, ".cache/interop/python"),
  });
  return {
    async after() {
      const { length } = installation.outputOf("kazoo");
      if (installation.outputOf("kazoo").includes("state LOST")) return ["kazoo has lost its session"];
      return expectSoon("kazoo does not write", () =>
        installation.outputOf("kazoo").includes("version", length),
      );
    },
  };
}

export async function checkExport({ apps: [app], installation }: Site): Promise<FeatureCheck> {
  installation.startExport(installation.allAddresses);
  const file = join(installation.directory, "files/event");
  return {
    async after({ name }) {
      await app.put("/app/files/event", name);
      return expectSoon(
        "the export is out of date",
        () => existsSync(file) && readFileSync(file, "utf8") === name,
      );
    },
  };
}

/** The doctor finds nothing, and none of the shipped alerts fires in a real Prometheus. */
export async function checkHealth({ installation }: Site): Promise<FeatureCheck> {
  const { directory, setup } = installation;
  const [targets, config] = ["targets.json", "prometheus.yml"].map((name) => join(directory, name)) as [
    string,
    string,
  ];
  const listTargets = (): void =>
    writeFileSync(
      targets,
      JSON.stringify([{ targets: installation.members.map(({ host }) => `${host}:${setup.metricsPort}`) }]),
    );
  const { MENAGERIE_CA: ca_file, MENAGERIE_CERT: cert_file } = setup.variables;
  const job = { job_name: "zookeeper", scheme: "https", file_sd_configs: [{ files: [targets] }] };
  listTargets();
  // A removed host that stayed a target until the end of its event would raise an alert after a minute.
  installation.onHostRemoved = listTargets;
  writeFileSync(
    config,
    JSON.stringify({
      global: { scrape_interval: "5s", evaluation_interval: "5s" },
      rule_files: [join(REPOSITORY, "docs/prometheus/alerts.yml")],
      scrape_configs: [{ ...job, tls_config: { ca_file, cert_file, key_file: cert_file } }],
    }),
  );
  const address = `127.0.0.1:${await freePort()}`;
  installation.run("prometheus", [
    "prometheus",
    `--config.file=${config}`,
    `--storage.tsdb.path=${join(directory, "metrics")}`,
    `--web.listen-address=${address}`,
  ]);
  const query = async (text: string): Promise<{ metric: Record<string, string> }[]> => {
    const response = await fetch(`http://${address}/api/v1/query?query=${encodeURIComponent(text)}`);
    return ((await response.json()) as { data: { result: [] } }).data.result;
  };
  return {
    async after() {
      listTargets();
      const isScraped = async () => (await query("up == 1")).length === installation.members.length;
      const unscraped = await expectSoon("Prometheus does not scrape all members", isScraped);
      const alerts = (await query('ALERTS{alertstate="firing"}')).map(({ metric }) => metric.alertname!);
      // A finding changes the doctor's exit code.
      const report = await setup.asAdmin("doctor", "--cluster", "--json").catch(({ stdout }) => stdout);
      const { findings, gaps }: Examination = JSON.parse(report);
      const ids = findings.filter(({ level }) => level !== "advice").map(({ id }) => id);
      const reported = [...alerts, ...ids].filter(
        (name) => !OF_THE_MACHINE.test(name) && !PROVOKED.test(name),
      );
      return [...unscraped, ...[...reported, ...gaps].map((name) => `${name} is reported`)];
    },
  };
}
