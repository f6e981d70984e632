import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { type ConnectOptions, connect } from "menagerie";
import { afterAll, beforeAll, expect, test } from "vitest";
import { stopProcess } from "../interop/tools/deployment.ts";
import { bytesWrittenByIoThreads } from "../support/processes/thread-output.ts";
import { eventually, GUIDE, hostOf, KubeCluster } from "./support/cluster.ts";
import { NODE_ADDRESS } from "./support/control-plane.ts";
import { expectPodCommands, tourInPod } from "./support/pod-commands.ts";
import { LoadWriter } from "./support/writer.ts";

const S3 = `${NODE_ADDRESS}:9000`;
const PASSWORD = 's3cr3t "with" \\ and $pecial; characters';
const SHARED = [
  "--set=tls.enabled=true,tls.existingSecret=certificate,auth.existingUsersSecret=users",
  ...["backup", "restore"].map(
    (part) => `--set=${part}.endpoint=http://${S3},${part}.credentialsSecret=s3,${part}.passwordSecret=key`,
  ),
];

/** What the guide advises for the HTTP API and the dashboard of a release with TLS. */
const ADMITS_HTTP = `--set=${/`--set '(config\.admin.*?)'`/.exec(GUIDE)![1]}`;

let cluster: KubeCluster;
let s3: ChildProcess;
let login: ConnectOptions;
let writer: LoadWriter;
let backedUp: string[];

const file = (name: string) => join(cluster.directory, name);
const serversOf = (release: string) => [0, 1, 2].map((ordinal) => `${hostOf(release, ordinal)}:2281`);
const scrape = async (ordinal: number) =>
  (await fetch(`http://${hostOf("zk", ordinal)}:7000/metrics`)).text();
const createSecret = (name: string, stringData: object) =>
  cluster.api.call("POST", "secrets", { metadata: { name }, stringData });

function makeCertificate(name: string, ...args: string[]): void {
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", `${name}.key`];
  const request = ["req", "-x509", ...key, "-out", `${name}.crt`, "-subj", `/CN=${name}`, ...args];
  execFileSync("openssl", request, { cwd: cluster.directory, stdio: "pipe" });
}

/** Returns a new key and certificate for both releases, as the entries of a Secret. */
function issue(): Record<string, string> {
  const names = ["zk", "copy"].flatMap((release) => [
    hostOf(release),
    hostOf(release, 0).replace(/^[^.]+/, "*"),
  ]);
  const extensions = ["basicConstraints=CA:FALSE", `subjectAltName=${names.map((name) => `DNS:${name}`)}`];
  makeCertificate(
    "tls",
    "-CA",
    "ca.crt",
    "-CAkey",
    "ca.key",
    ...extensions.flatMap((each) => ["-addext", each]),
  );
  return Object.fromEntries(
    ["tls.crt", "tls.key", "ca.crt"].map((name) => [name, readFileSync(file(name), "utf8")]),
  );
}

async function serialOf(host: string, port: number): Promise<string> {
  const [ca, cert, key] = ["ca.crt", "tls.crt", "tls.key"].map((name) => readFileSync(file(name)));
  const socket = connectTls({ host, port, ca, cert, key, allowPartialTrustChain: true });
  await once(socket, "secureConnect");
  const { serialNumber } = socket.getPeerX509Certificate()!;
  socket.destroy();
  return serialNumber;
}

async function childrenAt(server: string, path: string): Promise<string[]> {
  const client = await connect(server, login);
  await client.sync(path);
  return (await client.children(path).finally(() => client.close())).children;
}

beforeAll(async () => {
  cluster = new KubeCluster();
  await cluster.start();
  mkdirSync(file("s3/backups"), { recursive: true });
  writeFileSync(file("rclone.conf"), "");
  const options = ["--addr", S3, "--auth-key", "test-id,test-key", "--config", file("rclone.conf")];
  s3 = spawn(process.env.RCLONE!, ["serve", "s3", file("s3"), ...options], { stdio: "ignore" });
  // As with cert-manager and an offline root, ca.crt has only the issuing CA.
  makeCertificate("root");
  makeCertificate("ca", "-CA", "root.crt", "-CAkey", "root.key");
  await createSecret("certificate", issue());
  await createSecret("users", { "billing.app": PASSWORD });
  await createSecret("key", { password: "another s3cr3t" });
  await createSecret("s3", {
    AWS_REGION: "us-east-1",
    AWS_ACCESS_KEY_ID: "test-id",
    AWS_SECRET_ACCESS_KEY: "test-key",
    AWS_EC2_METADATA_DISABLED: "true",
  });
  login = {
    tls: { ca: readFileSync(file("ca.crt")) },
    sasl: { mechanism: "DIGEST-MD5", username: "billing.app", password: PASSWORD },
  };
});
afterAll(async () => {
  await writer?.stop();
  if (s3 !== undefined) await stopProcess(s3);
  await cluster.stop();
});

test("a release takes its certificate and its users from Secrets, and serves metrics", async () => {
  await cluster.install(
    "zk",
    ...SHARED,
    "--set=backup.to=s3://backups/zk,backup.interval=10s,metrics.enabled=true,config.ioThreads=2",
  );
  writer = await LoadWriter.start(`${hostOf("zk")}:2281`, login);
  await cluster.expectVoters("zk", 3);
  await writer.verify(serversOf("zk"));
  await cluster.api.run("helm", "test", "zk");
  expect(await scrape(1)).toMatch(/^menagerie_writable 1/m);
  await expect(cluster.upgrade("zk", "--set=tls.enabled=false,tls.existingSecret=")).rejects.toThrow(
    "cannot change",
  );
});

test("the operator's commands work in a follower's pod", () =>
  expectPodCommands(cluster, serversOf("zk"), login));

test("the I/O threads of every pod serve its TLS clients", async () => {
  const data = "x".repeat(500_000);
  for (const [ordinal, server] of serversOf("zk").entries()) {
    const { pid } = cluster.pod(`zk-${ordinal}`);
    const before = bytesWrittenByIoThreads(pid);
    const client = await connect(server, login);
    const { path } = await client.create(`/large-${ordinal}`, { data });
    expect((await client.getText(path).finally(() => client.close())).value).toBe(data);
    expect(bytesWrittenByIoThreads(pid) - before).toBeGreaterThan(data.length);
    expect(await scrape(ordinal)).toMatch(/^io_threads 2\b/m);
  }
});

test("a renewed certificate reaches the client and election ports without a restart", async () => {
  const stringData = issue();
  const { serialNumber } = new X509Certificate(stringData["tls.crt"]!);
  await cluster.api.call("PATCH", "secrets/certificate", { stringData });
  for (const ordinal of [0, 1, 2]) {
    for (const port of [2281, 3888])
      await eventually(
        "it is renewed",
        async () => (await serialOf(hostOf("zk", ordinal), port)) === serialNumber,
      );
    expect(cluster.pod(`zk-${ordinal}`).restarts).toBe(0);
  }
  await writer.verify(serversOf("zk"));
});

test("a new release with log volumes restores the scheduled backups", async () => {
  backedUp = [...writer.acknowledged];
  const lastBackup = async () =>
    Math.max(
      ...(await Promise.all([0, 1, 2].map(scrape))).map((text) =>
        Number(/^backup_last_success_time (\S+)/m.exec(text)?.[1] ?? 0),
      ),
    );
  // The first of two backups may have begun before the last write.
  for (let count = 0; count < 2; count++) {
    const previous = await lastBackup();
    await eventually("a backup succeeds", async () => (await lastBackup()) > previous);
  }
  await writer.stop();
  await cluster.api.run("helm", "uninstall", "zk", "--wait");
  await cluster.install(
    "copy",
    ...SHARED,
    "--set=restore.from=s3://backups/zk,persistence.log.enabled=true",
    ADMITS_HTTP,
  );
  await cluster.expectVoters("copy", 3);
  for (const server of serversOf("copy"))
    expect(await childrenAt(server, "/load")).toEqual(expect.arrayContaining(backedUp));
  expect(await cluster.exec("copy-0", "ls", "/datalog/version-2")).toContain("log.");
  await expect(cluster.upgrade("copy", "--set=persistence.log.enabled=false")).rejects.toThrow(
    "cannot change",
  );
});

test("a lost volume of the restored release is filled by the leader, not by the backup", async () => {
  await cluster.exec("copy-1", "menagerie", "create", "/after-restore");
  await cluster.api.run("kubectl", "delete", "pvc", "datalog-copy-0", "--wait=false");
  await cluster.deletePods("copy-0");
  await eventually("the server refuses to start", async () =>
    cluster.logOf("copy-0").includes("do not belong together"),
  );
  await cluster.api.run("kubectl", "delete", "pvc", "data-copy-0", "datalog-copy-0", "--wait=false");
  await cluster.deletePods("copy-0");
  await cluster.expectVoters("copy", 3);
  expect(cluster.logOf("copy-0")).toContain("the other servers know an ensemble");
  expect(await childrenAt(serversOf("copy")[0]!, "/")).toContain("after-restore");
});

// The tour's restore ends all sessions, so it comes after the tests with a writer.
test("the quickstart's tour works in a follower's pod", () => tourInPod(cluster, "copy"));
