import { execFile, execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { extract } from "../../support/release/extract.ts";
import { REPOSITORY, validate } from "./deployment.ts";

const CHART_PATH = "deploy/helm/menagerie";
const CHART = join(REPOSITORY, CHART_PATH);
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
    persistence: { storageClass: "fast", log: { enabled: true, size: "2Gi" } },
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
  "no controller and no hooks": { controller: { enabled: false }, hooks: { shrink: false, test: false } },
  "empty maps and lists": {
    ...Object.fromEntries(
      [
        "global",
        "config",
        "resources",
        "podLabels",
        "podAnnotations",
        "lifecycle",
        "tolerations",
        "controller",
        "hooks",
      ].map((key) => [key, null]),
    ),
    auth: { users: null },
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
function helmOn(chart: string, values: object, ...args: string[]) {
  const file = join(directory, "values.json");
  writeFileSync(file, JSON.stringify(values));
  const options = { env: { HOME: directory }, encoding: "utf8" } as const;
  return spawnSync(join(bin, "helm"), [...args, chart, "--values", file], options);
}

const helm = (values: object, ...args: string[]) => helmOn(CHART, values, ...args);

function render(values: object, ...args: string[]) {
  const { status, stdout, stderr } = helm(values, "template", "zk", ...args);
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  // Unlike Helm's parser, this one rejects a duplicate key.
  const documents = parseAllDocuments(stdout);
  expect(documents.flatMap(({ errors }) => errors)).toEqual([]);
  return documents.map((document) => document.toJS()).filter((object) => object !== null);
}

const serversOf = (values: object, ...args: string[]) =>
  render(values, ...args).find(({ kind }) => kind === "StatefulSet").spec;
const podsOf = (values: object, ...args: string[]) =>
  render(values, ...args)
    .map((object) => (object.kind === "Pod" ? object : object.spec?.template))
    .filter((pod) => pod !== undefined);

test.each(Object.entries(VALUE_SETS))("the chart passes helm lint with the values %s", (_, values) => {
  expect(helm(values, "lint", "--strict")).toMatchObject({ status: 0 });
});

test("the rendered objects fit the schemas of Kubernetes 1.28 and 1.37", () => {
  const objects = Object.values(VALUE_SETS).flatMap((values) => render(values));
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
  [{ config: { tickTime: "2s00" } }, "config.tickTime"],
  [{ config: { tickTime: 0 } }, "config.tickTime"],
  [{ config: { "log.threshold": "loud" } }, "config.log.threshold"],
  [{ global: { imageRegistyr: "a" } }, "global.imageRegistyr"],
  [{ resources: { requests: { memory: "4Gi" }, limits: { memory: "3G" } } }, "resources.requests.memory"],
  [{ resources: { limits: { memory: "1GB" } } }, "resources.limits.memory"],
  [{ podSecurityContext: { enabled: true } }, "podSecurityContext/enabled"],
  [{ auth: null }, "auth"],
])("the values %j are rejected", (values, reason) => {
  expect(helm(values, "template", "zk")).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(reason),
  });
});

test("the values of 5f255831 still end the sessions of a restore, and add no volume claim", () => {
  const file = "5f255831:deploy/helm/menagerie/values.yaml";
  const released = parse(execFileSync("git", ["show", file], { cwd: REPOSITORY, encoding: "utf8" }));
  const servers = serversOf({
    ...released,
    // With --reuse-values, Helm leaves out the defaults that the release lacks.
    persistence: { ...released.persistence, log: null },
    restore: { ...released.restore, from: "s3://bucket/old", endSessions: null, branch: null },
  });
  expect(JSON.stringify(servers.template)).toContain('{"name":"RESTORE_SESSIONS","value":"end"}');
  expect(servers.volumeClaimTemplates).toMatchObject([{ metadata: { name: "data" } }]);
});

test("the values of 6aa2a61d keep its volume claims, and mount them at the same paths", () => {
  extract("6aa2a61d", [CHART_PATH], directory);
  const releasedChart = join(directory, CHART_PATH);
  const values = parse(readFileSync(join(releasedChart, "values.yaml"), "utf8"));
  values.persistence.log = { enabled: true, size: "2Gi", storageClass: "fast" };
  const storageOf = ({ stdout }: { stdout: string }) => {
    const objects = parseAllDocuments(stdout).map((document) => document.toJS());
    const { metadata, spec } = objects.find((object) => object?.kind === "StatefulSet");
    const { volumeMounts, env } = spec.template.spec.containers[0];
    const isOfVolume = ({ name }: { name: string }) => ["data", "datalog", "LOG_VOLUME"].includes(name);
    // Kubernetes names a claim after its template and its StatefulSet, and rejects a change of the templates.
    const claims = { of: metadata.name, templates: spec.volumeClaimTemplates };
    return { claims, uses: [...volumeMounts, ...env].filter(isOfVolume) };
  };
  const released = storageOf(helmOn(releasedChart, values, "template", "zk"));
  expect(released.uses).toHaveLength(3);
  expect(storageOf(helm(values, "template", "zk"))).toEqual(released);
});

test("the number of replicas is not in the pod template, so scaling restarts no server", () => {
  const templateOf = (values: object) => serversOf(values).template;
  expect(templateOf({ replicas: 5 })).toEqual(templateOf({}));
  expect(templateOf({ config: { tickTime: 1000 } })).not.toEqual(templateOf({}));
});

test("the controller leaves a single server's claim to that server", () => {
  const claim = { name: "backups", persistentVolumeClaim: { claimName: "backups" } };
  const files = { name: "files", configMap: { name: "files" } };
  const volumesOf = (kind: string, replicas: number) =>
    render({ replicas, extraVolumes: [claim, files] })
      .find((object) => object.kind === kind)
      .spec.template.spec.volumes.slice(-2);
  expect(volumesOf("StatefulSet", 1)).toEqual([claim, files]);
  expect(volumesOf("Deployment", 1)).toEqual([{ name: "backups", emptyDir: {} }, files]);
  expect(volumesOf("Deployment", 3)).toEqual([claim, files]);
});

test("a rendering is the same every time, and has no hook but the test", () => {
  const objects = render(VALUE_SETS.everything);
  expect(render(VALUE_SETS.everything, "--is-upgrade")).toEqual(objects);
  expect(JSON.stringify(objects)).not.toMatch(/"bootstrapUntil":/);
  // A sync that prunes would delete the Secrets of earlier renderings, and one that replaces would empty their copies.
  const secrets = render({}).filter(({ kind }) => kind === "Secret");
  expect(secrets.map(({ metadata }) => metadata.name)).toEqual(["zk-auth", "zk-users"]);
  expect(objects.flatMap(({ metadata }) => metadata.annotations?.["helm.sh/hook"] ?? [])).toEqual(["test"]);
  expect(podsOf(VALUE_SETS["no controller and no hooks"])).toHaveLength(1);
});

test("every pod takes labels, annotations and the global values", () => {
  const marks = { podLabels: { mesh: "off" }, podAnnotations: { "sidecar.istio.io/inject": "false" } };
  const global = { imageRegistry: "mirror.test:5000", imagePullSecrets: ["a", { name: "b" }] };
  const image = { repository: "old.test/team/menagerie", tag: "1", pullSecrets: [{ name: "a" }] };
  const pod = {
    metadata: { labels: marks.podLabels, annotations: marks.podAnnotations },
    spec: {
      imagePullSecrets: [{ name: "a" }, { name: "b" }],
      containers: [{ image: "mirror.test:5000/team/menagerie:1" }],
    },
  };
  expect(podsOf({ ...marks, controller: marks, hooks: marks, global, image })).toMatchObject([pod, pod, pod]);
});

test("kubectl exec takes the server's container without a notice, unless the values name another", () => {
  const key = "kubectl.kubernetes.io/default-container";
  const containerOf = (values: object) => serversOf(values).template.metadata.annotations[key];
  expect(containerOf({})).toBe(serversOf({}).template.spec.containers[0].name);
  expect(containerOf({ podAnnotations: { [key]: "sidecar" } })).toBe("sidecar");
});

test.each([
  [{}, undefined],
  [{ persistence: { storageClass: "-" } }, ""],
  [{ global: { storageClass: "a" } }, "a"],
  [{ global: { defaultStorageClass: "a" }, persistence: { storageClass: "b" } }, "b"],
])("the values %j give the storage class %j", (values, name) => {
  expect(serversOf(values).volumeClaimTemplates[0].spec.storageClassName).toBe(name);
});

test.each([
  [{ limits: { memory: "512Mi", cpu: 0.25 } }, { cpu: 0.25, memory: "512Mi" }, "512Mi"],
  [{ requests: { memory: "2Gi" } }, { cpu: "500m", memory: "2Gi" }, "2Gi"],
  [{ limits: { memory: 2_000_000_000 } }, { cpu: "500m", memory: "1Gi" }, 2_000_000_000],
])("the defaults give way to the resources %j", (resources, requests, memory) => {
  const [container] = serversOf({ resources }).template.spec.containers;
  expect(container.resources).toMatchObject({ requests, limits: { memory } });
});

test("YAML's booleans reach zoo.cfg as the words that each option takes", () => {
  const config = { leaderServes: false, "log.threshold": false, "admin.dashboard": true, syncEnabled: false };
  const { data } = render({ config }).find(({ metadata }) => metadata.name === "zk-config");
  expect(data["zoo.cfg"].split("\n")).toEqual(
    expect.arrayContaining([
      "leaderServes=no",
      "log.threshold=off",
      "admin.dashboard=on",
      "syncEnabled=false",
    ]),
  );
});

test("on OpenShift, no pod has the default user or groups", () => {
  const idsOf = (values: object, ...args: string[]) =>
    new Set(
      podsOf(values, ...args).flatMap(({ spec: { securityContext: context } }) => [
        context.runAsUser,
        context.runAsGroup,
        context.fsGroup,
      ]),
    );
  const api = "--api-versions=security.openshift.io/v1";
  expect(idsOf({}, api)).toEqual(new Set([undefined]));
  expect(idsOf({ openshift: true, podSecurityContext: { fsGroup: 7 } })).toEqual(new Set([undefined, 7]));
  expect(idsOf({ openshift: false }, api)).toEqual(new Set([1000]));
});

test("the default image and values without an effect get a warning, which a good rendering lacks", () => {
  const warningsOf = (values: object) =>
    helm(values, "template", "zk", "--is-upgrade").stdout.match(/(?<=^# WARNING: )\S+/gm);
  expect(warningsOf({ global: { other: 1 }, config: { tickTme: 1 } })).toEqual([
    "image.repository",
    '"global.other"',
    "config.tickTme",
  ]);
  expect(warningsOf({ image: { repository: "a/b" }, config: { "authProvider.1": "a" } })).toBeNull();
});

test.each([
  ["all pods are gone", "1+0x5 stale", "0+0x5 stale", "0+60x5 stale", ["NoServers"]],
  ["backups succeed", "1+0x99", "0+0x99", "0+60x99", []],
  ["backups fail", "1+0x99", "1+1x99", "0+0x99", ["BackupFailing", "BackupOverdue"]],
  ["backups stop", "1+0x99", "0+0x99", "60+0x99", ["BackupOverdue"]],
])("the release's alerts are right when %s", (_, up, failures, successTime, alerts) => {
  const values = { metrics: VALUE_SETS.everything.metrics, backup: { to: "s3://a/b", interval: "15m" } };
  const { spec } = render(values).find(({ kind }) => kind === "PrometheusRule");
  const series = { up, backup_failures: failures, backup_last_success_time: successTime };
  const scenario = {
    input_series: Object.entries(series).map(([name, values]) => ({
      series: `${name}{job="default/zk",instance="zk-0"}`,
      values,
    })),
    promql_expr_test: [
      {
        expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: "70m",
        exp_samples: alerts.map((name) => ({ labels: `{alertname="Menagerie${name}"}`, value: 1 })),
      },
    ],
  };
  writeFileSync(join(directory, "rules.json"), JSON.stringify(spec));
  writeFileSync(
    join(directory, "test.json"),
    JSON.stringify({ rule_files: ["rules.json"], tests: [{ interval: "1m", ...scenario }] }),
  );
  expect(
    spawnSync("promtool", ["test", "rules", "test.json"], { cwd: directory, encoding: "utf8" }),
  ).toMatchObject({ status: 0 });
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
