import { execFile, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { REPOSITORY, validate } from "./deployment.ts";

const CHART = join(REPOSITORY, "deploy/helm/menagerie");
const read = (name: string): string => readFileSync(join(REPOSITORY, name), "utf8");
const S3 = { endpoint: "http://s3.test", credentialsSecret: "s3", passwordSecret: "key" };
const PEERS = [{ podSelector: { matchLabels: { role: "a" } } }];
const ON = { enabled: true, labels: { team: "a" } };

const VALUE_SETS = {
  defaults: {},
  minimal: {
    replicas: 1,
    bootstrapMinutes: 0,
    auth: { requireClientLogin: false, users: [] },
    networkPolicy: { enabled: false },
  },
  "existing Secrets": {
    replicas: 5,
    tls: { enabled: true, existingSecret: "certificate", clientAuth: "need" },
    auth: { existingSecret: "auth", existingUsersSecret: "users" },
    image: { digest: `sha256:${"0".repeat(64)}`, pullSecrets: [{ name: "pull" }] },
  },
  everything: {
    replicas: 7,
    fullnameOverride: "other",
    config: { snapCount: 10_000_000 },
    tls: { enabled: true, certManager: { issuerRef: { name: "ca" } }, extraDnsNames: ["zk.test"] },
    persistence: { storageClass: "fast" },
    backup: { to: "s3://bucket/new", ...S3 },
    restore: { from: "s3://bucket/old", at: "10m ago", ...S3 },
    metrics: { enabled: true, serviceMonitor: ON, prometheusRule: ON, grafanaDashboard: ON },
    networkPolicy: { clients: PEERS, scrapers: PEERS },
    nodeAntiAffinity: "required",
    zoneSpread: "DoNotSchedule",
    nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: {} }] },
    nodeSelector: { disk: "ssd" },
    tolerations: [{ operator: "Exists" }],
    priorityClassName: "high",
    service: { annotations: { a: "b" } },
    serviceAccount: { annotations: { a: "b" } },
    podAnnotations: { a: "b" },
    podLabels: { a: "b" },
    lifecycle: { preStop: { exec: { command: ["true"] } } },
    extraEnv: [{ name: "A", value: "b" }],
    extraVolumes: [{ name: "extra", emptyDir: {} }],
    extraVolumeMounts: [{ name: "extra", mountPath: "/extra" }],
  },
};
/** The validator has no schemas for the kinds of cert-manager and the Prometheus Operator. */
const CUSTOM_KINDS = ["Certificate", "ServiceMonitor", "PrometheusRule"];

let bin: string;
let directory: string;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "menagerie-chart-"));
  const installer = join(import.meta.dirname, "../peers/kubernetes.mjs");
  const { stdout } = await promisify(execFile)(process.execPath, [installer, "helm"]);
  bin = JSON.parse(stdout.trim().split("\n").at(-1)!);
}, 600_000);
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Runs a command of Helm that needs no cluster. */
function helm(values: object, ...args: string[]) {
  const file = join(directory, "values.json");
  writeFileSync(file, JSON.stringify(values));
  const options = { env: { HOME: directory }, encoding: "utf8" } as const;
  return spawnSync(join(bin, "helm"), [...args, CHART, "--values", file], options);
}

function render(values: object) {
  const { status, stdout, stderr } = helm(values, "template", "zk");
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  // Unlike Helm's parser, this one rejects a duplicate key.
  const documents = parseAllDocuments(stdout);
  expect(documents.flatMap(({ errors }) => errors)).toEqual([]);
  return documents.map((document) => document.toJS()).filter((object) => object !== null);
}

test.each(Object.entries(VALUE_SETS))("the chart passes helm lint with the values %s", (_, values) => {
  expect(helm(values, "lint", "--strict")).toMatchObject({ status: 0 });
});

test("the rendered objects fit the schemas of Kubernetes 1.28 and 1.37", () => {
  const objects = Object.values(VALUE_SETS).flatMap(render);
  const builtIn = objects.filter(({ kind }) => !CUSTOM_KINDS.includes(kind));
  const distinct = new Set(builtIn.map((object) => JSON.stringify(object)));
  expect(objects.length - builtIn.length).toBe(CUSTOM_KINDS.length);
  expect(validate([...distinct].join("\n---\n"), "1.28", "1.37")).toMatchObject({ status: 0 });
});

test.each([
  [{ replicas: 4 }, "replicas"],
  [{ replica: 5 }, "replica"],
  [{ auth: { users: ["admin"] } }, "users"],
  [{ fullnameOverride: "1zk" }, "fullnameOverride"],
  [{ tls: { enabled: true } }, "tls.existingSecret"],
  [{ tls: { existingSecret: "certificate" } }, "tls.enabled is false"],
  [{ config: { superUser: "app" } }, "the chart manages it"],
  [{ config: { snapCount: "1\nskipACL=yes" } }, "snapCount"],
  [{ metrics: { serviceMonitor: ON } }, "needs metrics.enabled"],
  [{ backup: { to: "s3://a/b" }, restore: { from: "s3://a/b/" } }, "must differ"],
])("the values %j are rejected", (values, reason) => {
  expect(helm(values, "template", "zk")).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(reason),
  });
});

test("the number of replicas is not in the pod template, so scaling restarts no server", () => {
  const templateOf = (values: object) =>
    render(values).find(({ kind }) => kind === "StatefulSet").spec.template;
  expect(templateOf({ replicas: 5 })).toEqual(templateOf({}));
  expect(templateOf({ config: { tickTime: 1000 } })).not.toEqual(templateOf({}));
});

test("the alert rules and the Grafana dashboard match the manual's, and promtool accepts the rules", () => {
  for (const name of ["alerts.yml", "grafana.json"])
    expect(read(`deploy/helm/menagerie/files/${name}`), `copy docs/prometheus/${name} into the chart`).toBe(
      read(`docs/prometheus/${name}`),
    );
  const objects = render(VALUE_SETS.everything);
  const { spec } = objects.find(({ kind }) => kind === "PrometheusRule");
  const file = join(directory, "rules.json");
  writeFileSync(file, JSON.stringify(spec));
  const count = parse(read("docs/prometheus/alerts.yml")).groups[0].rules.length;
  expect(spawnSync("promtool", ["check", "rules", file], { encoding: "utf8" })).toMatchObject({
    status: 0,
    stdout: expect.stringContaining(`${count} rules found`),
  });
  const [job] = objects.find(({ kind }) => kind === "ServiceMonitor").spec.endpoints[0].relabelings;
  for (const { expr } of spec.groups[0].rules)
    expect(new Set(expr.match(/job="[^"]*"/g))).toEqual(new Set([`job="${job.replacement}"`]));
  const board = objects.find(({ metadata }) => metadata.name === "other-dashboard");
  expect(board.data["menagerie.json"]).toBe(read("docs/prometheus/grafana.json"));
});

test("the chart has the package's version", () => {
  const { version } = JSON.parse(read("package.json"));
  expect(parse(read("deploy/helm/menagerie/Chart.yaml"))).toMatchObject({ version, appVersion: version });
});
