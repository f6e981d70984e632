// Docker's own client and Compose, with podman as their engine. The node's namespaces are the host.
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { run } from "../deployment/support/run.ts";
import { spawnChild } from "../support/processes/spawn-child.ts";
import { expectClosedToOtherPages, localSeat, QUICKSTART, takeTour } from "../support/tour.ts";
import { eventually, IMAGE, TAG } from "./support/cluster.ts";
import { nodeFile } from "./support/control-plane.ts";
import { LoadWriter } from "./support/writer.ts";

const SERVERS = ["127.0.0.1:2181", "127.0.0.1:2182", "127.0.0.1:2183"];
const MEMBERS = ["zoo1", "zoo2", "zoo3"];
const COMPOSE = "docker compose --file deploy/compose.yaml";

const cwd = mkdtempSync(nodeFile("compose-"));
const socket = join(cwd, "podman.sock");
const env = { ...process.env, DOCKER_HOST: `unix://${socket}`, DOCKER_CONFIG: cwd, DOCKER_BUILDKIT: "0" };
const engine = spawnChild(["podman", "system", "service", "--time=0", env.DOCKER_HOST], {
  env,
  stdio: "ignore",
});
const shell = (line: string) => run(["bash", "-ec", line], { cwd, env });
let writer: LoadWriter;

/** Without systemd, podman does not schedule the health checks. */
const checkHealth = (member: string) =>
  shell(`podman healthcheck run menagerie-${member}-1`).then(() => true);

async function expectHealthy(): Promise<void> {
  for (const member of MEMBERS) await eventually(`${member} is healthy`, () => checkHealth(member));
}

beforeAll(async () => {
  writeFileSync(join(cwd, "config.json"), "{}");
  mkdirSync(join(cwd, "cli-plugins"));
  symlinkSync(await shell("command -v docker-compose"), join(cwd, "cli-plugins/docker-compose"));
  await shell('tar -xzf "$NODE_STATE"/context/*.tgz --strip-components=1');
  await eventually("the engine listens", async () => existsSync(socket));
});
afterAll(async () => {
  await writer?.stop();
  await shell(`${COMPOSE} down --volumes`).finally(() => engine.kill() && once(engine, "exit"));
});

test("one command builds and starts three members, with ports only on loopback", async () => {
  // The package is already built.
  await shell("npm run --ignore-scripts --offline --no-update-notifier compose");
  await expectHealthy();
  writer = await LoadWriter.start(SERVERS.join(), {});
  await writer.verify(SERVERS);
  expect((await shell("podman port --all")).match(/(?<=-> ).*(?=:)/g)).toEqual(Array(6).fill("127.0.0.1"));
});

test.each(MEMBERS)(
  "a client on the host keeps its session and its writes when %s is killed",
  async (member) => {
    await shell(`${COMPOSE} stop --timeout 0 ${member}`);
    await writer.verify(SERVERS.filter((_, at) => MEMBERS[at] !== member));
    await shell(`${COMPOSE} start ${member}`);
    await expectHealthy();
    await writer.verify(SERVERS);
    console.log(writer.takeReport());
  },
);

test.each([
  ["menagerie watch / --server zoo1", "143"],
  ["zkCli.sh -server zoo1", "143"],
])("%s ends on SIGTERM as process 1", async (command, code) => {
  const id = await shell(
    `podman run --detach --interactive --network menagerie_default ${IMAGE}:${TAG} ${command}`,
  );
  await eventually("it has connected", () => shell(`podman exec ${id} grep ':0885 01' /proc/net/tcp`));
  await shell(`podman stop --time 60 ${id}`);
  expect(await shell(`podman wait ${id}; podman rm ${id} >/dev/null`)).toBe(code);
});

test("a member without a quorum is unhealthy", async () => {
  await writer.stop();
  await shell(`${COMPOSE} stop zoo2 zoo3`);
  await eventually("zoo1 is unhealthy", () =>
    checkHealth("zoo1").then(
      () => false,
      (error) => /unhealthy/.test(error.message),
    ),
  );
});

test("the data outlives the containers", async () => {
  await shell(`${COMPOSE} down && ${COMPOSE} up --detach`);
  await expectHealthy();
  await writer.verifyData(SERVERS);
});

// The tour's restore ends all sessions, so it comes after the tests with a writer.
test("the tour works from the host, and a page of another origin cannot write", async () => {
  const variable = /^export MENAGERIE_SERVER=.*/m.exec(QUICKSTART)![0];
  const seat = localSeat(cwd, variable);
  await shell(`${COMPOSE} exec -T zoo1 menagerie leader transfer 3`);
  expect(await takeTour(seat)).toEqual([]);
  await expectClosedToOtherPages(seat);
});
