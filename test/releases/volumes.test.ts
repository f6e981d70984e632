// The volumes that the chart and the Compose file of 6aa2a61d have created are used again.
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { parse } from "yaml";
import { directoryWith } from "../support/cli/directories.ts";
import { extract } from "../support/release/extract.ts";
import { REPOSITORY } from "../support/repository/root.ts";
import { pod, SCRIPTS } from "../support/servers/chart-pod.ts";

const COMPOSE = "deploy/compose.yaml";

interface Project {
  readonly name: string;
  readonly volumes: object;
  readonly services: Record<
    string,
    { hostname: string; environment: Record<string, string>; volumes: string[]; ports: string[] }
  >;
}

function releasedFiles(): string {
  const directory = directoryWith();
  extract("6aa2a61d", [SCRIPTS, COMPOSE], directory);
  return directory;
}

const projectIn = (checkout: string): Project =>
  parse(readFileSync(join(checkout, COMPOSE), "utf8"), { merge: true });

it("a pod starts on the pair of volumes that the release has marked, but not on half of it", () => {
  const { root, write, install, run, has } = pod();
  const log = join(root, "log");
  const start = (volume = log) => run("start.sh", { LOG_VOLUME: volume });
  for (const name of ["data", "log"]) mkdirSync(join(root, name));
  write("bin/zkServer.sh", "#!/bin/sh");
  const release = releasedFiles();
  install(release);
  expect(start()).toBe(0);
  const files = ["data/version-2/snapshot.0", "log/version-2/log.1"];
  for (const name of files) write(name);

  install();
  expect(start()).toBe(0);
  expect(readFileSync(join(root, "conf/zoo.cfg"), "utf8")).toContain(`dataLogDir=${log}\n`);
  expect(start("")).toBe(2);
  install(release);
  expect(start()).toBe(0);
  expect(files.filter(has)).toEqual(files);

  install();
  rmSync(log, { recursive: true });
  mkdirSync(log);
  expect(start()).toBe(2);
});

it("each service of Compose gets the volumes and the id that it had", () => {
  // Docker names a volume after the project and the volume's key.
  const storageOf = ({ name, volumes, services }: Project) => ({
    name,
    volumes,
    services: Object.entries(services).map(([service, { environment, volumes: mounts }]) => {
      const { ZOO_MY_ID, ZOO_SERVERS, ZOO_DATA_DIR, ZOO_DATA_LOG_DIR } = environment;
      return { service, mounts, ZOO_MY_ID, ZOO_SERVERS, ZOO_DATA_DIR, ZOO_DATA_LOG_DIR };
    }),
  });
  const released = storageOf(projectIn(releasedFiles()));
  expect(released.services.flatMap(({ mounts }) => mounts)).toHaveLength(6);
  expect(storageOf(projectIn(REPOSITORY))).toEqual(released);
});

it("each service of Compose keeps its ports, on the host and for the other services", () => {
  const portsOf = ({ services }: Project) => Object.values(services).map(({ ports }) => ports);
  expect(portsOf(projectIn(REPOSITORY))).toEqual(portsOf(projectIn(releasedFiles())));
});

it("each service of Compose reports the port under which the host reaches its AdminServer", () => {
  for (const { environment, ports } of Object.values(projectIn(REPOSITORY).services)) {
    const reported = /admin\.publishedPort=(\d+)/.exec(environment.SERVER_JVMFLAGS ?? "")?.[1] ?? 8080;
    expect(ports).toContain(`127.0.0.1:${reported}:8080`);
  }
});
