// The services of deploy/compose.yaml as processes of the image, on free loopback ports. An engine needs cgroups of
// version 1, so the networks, the port mappings and the volumes are left to kubernetes/compose.test.ts.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { freePort } from "../../support/free-port.ts";
import { expectClosedToOtherPages, localSeat, takeTour } from "../../support/tour.ts";
import { until } from "../../support/until.ts";
import { Image, REPOSITORY, type Variables } from "./deployment.ts";

interface Service {
  readonly hostname: string;
  readonly environment: Variables;
  readonly healthcheck: { readonly test: string };
}

const { services } = parse(readFileSync(join(REPOSITORY, "deploy/compose.yaml"), "utf8"), { merge: true });

function replaced(text: string | undefined, from: string, to: string): string {
  expect(text).toContain(from);
  return text!.replace(from, to);
}

test("the services become healthy, the tour works, and a page of another origin cannot write", async () => {
  const image = new Image();
  onTestFinished(() => image.remove());
  const members = [];
  for (const service of Object.values<Service>(services)) {
    const peerAddress = `127.0.0.1:${await freePort()}:${await freePort()}`;
    members.push({ ...service, peerAddress, port: await freePort(), adminPort: await freePort() });
  }
  for (const { hostname, environment, port, adminPort } of members) {
    const { ZOO_SERVERS, ZOO_CFG_EXTRA, SERVER_JVMFLAGS = "" } = environment;
    const ports = `clientPort=${port} clientPortAddress=127.0.0.1 admin.serverPort=${adminPort} admin.serverAddress=127.0.0.1`;
    image.start(hostname, {
      ...environment,
      ZOO_SERVERS: members.reduce(
        (lines, member) => replaced(lines, `${member.hostname}:2888:3888`, member.peerAddress),
        ZOO_SERVERS!,
      ),
      ZOO_CFG_EXTRA: replaced(ZOO_CFG_EXTRA, "clientPort=2181", ports),
      SERVER_JVMFLAGS: SERVER_JVMFLAGS.replace(/(?<=publishedPort=)\d+/, String(adminPort)),
    });
  }
  for (const { hostname, healthcheck, adminPort } of members) {
    const check = replaced(healthcheck.test, ":8080", `:${adminPort}`);
    await until(`${hostname} is healthy`, () => spawnSync("sh", ["-c", check]).status === 0, 120_000);
  }

  const servers = members.map(({ port }) => `127.0.0.1:${port}`).join();
  // Without the second variable, zkCli would use the default port.
  const seat = {
    ...localSeat(image.root, `export MENAGERIE_SERVER=${servers} MENAGERIE_ZKCLI=true`),
    dashboard: `http://localhost:${members[0]!.adminPort}`,
  };
  expect(await takeTour(seat)).toEqual([]);
  await expectClosedToOtherPages(seat);
});
