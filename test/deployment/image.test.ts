import { afterAll, expect, test } from "vitest";
import { bytesWrittenByIoThreads } from "../support/processes/thread-output.ts";
import { LAST_RELEASE } from "../support/release/releases.ts";
import { TestCa } from "../support/security/test-ca.ts";
import { until } from "../support/until.ts";
import { type Build, EARLIER } from "./support/files.ts";
import { Images, type RunningContainer } from "./support/images.ts";
import { DEADLINE_MS } from "./support/run.ts";

const images = new Images();
const written: string[] = [];
let container: RunningContainer;

afterAll(async () => {
  await container?.stop("SIGKILL").catch(() => {});
  images.remove();
});

/** Starts a new container on the volumes, checks that it has exactly the acknowledged writes, and adds one. */
async function startAndWrite(build: Build, ...variables: string[]): Promise<void> {
  container = await images.start(build, ...variables);
  const status = await until(
    "the server serves",
    () => container.exec("zkServer.sh status"),
    DEADLINE_MS,
    500,
  );
  expect(status).toContain("Mode: standalone");
  expect((await container.exec("menagerie ls -1 /")).split("\n")).toEqual([...written, "zookeeper"].sort());
  await container.exec(`zkCli.sh create /${written.length}`);
  written.push(String(written.length));
}

test(`the image takes over the volumes of ${EARLIER.join(", ")}`, async () => {
  for (const release of EARLIER) {
    await images.build(release);
    await startAndWrite(release);
    await container.stop("SIGTERM");
  }
  await images.build("current");
  await startAndWrite("current");
});

test("the server is process 1, has dropped root, and passes the usual health checks", async () => {
  expect(await container.exec("ps -ww -o uid=,args= 1")).toMatch(/^ *1000 \S*node .*QuorumPeerMain/);
  expect(await container.exec("echo srvr | nc localhost 2181")).toContain("Mode: standalone");
  for (const program of ["curl -fsS", "wget -qO-"])
    expect(JSON.parse(await container.exec(`${program} localhost:8080/commands/ruok`)).error).toBeNull();
});

test("a killed container loses no write", async () => {
  await expect(container.stop("SIGKILL")).rejects.toThrow();
  await startAndWrite("current");
});

test("I/O threads serve a TLS client", async () => {
  const ca = new TestCa();
  await container.exec(`echo '${ca.pem}' >/data/ca.pem; echo '${ca.issue("server")}' >/data/key.pem`);
  await container.stop("SIGTERM");
  const stores = "ssl.keyStore.location=/data/key.pem ssl.trustStore.location=/data/ca.pem";
  await startAndWrite("current", `ZOO_CFG_EXTRA=ioThreads=2 secureClientPort=2281 ${stores}`);
  const tls = "--server localhost:2281 --ca /data/ca.pem --cert /data/key.pem";
  const value = "x".repeat(100_000);
  await container.exec(`menagerie set /0 ${value} ${tls}`);
  expect(await container.exec(`menagerie get /0 ${tls}`)).toBe(value);
  expect(bytesWrittenByIoThreads(container.pid())).toBeGreaterThan(value.length);
  expect(JSON.parse(await container.exec("curl -fsS localhost:8080/commands/monitor")).io_threads).toBe(2);
});

test("a container stops cleanly, and the last release can take its volumes back", async () => {
  expect(await container.stop("SIGTERM")).toContain("the server is shutting down");
  await startAndWrite(LAST_RELEASE);
});
