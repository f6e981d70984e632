// The service of docs/guides/service.md, as real processes on three real servers.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build } from "esbuild";
import { expect, onTestFinished, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { until } from "../../support/until.ts";

const ROOT = join(import.meta.dirname, "../../..");
/** Inside the repository, where the package resolves to its own build. */
const PROGRAM = join(ROOT, `.cache/examples/fastify-service-${process.pid}.mjs`);
const DEADLINE_MS = 90_000;
const POLL_MS = 100;

interface LogLine {
  readonly msg: string;
  readonly time: number;
  readonly partition: string;
  readonly fencingToken: number;
  readonly due: string;
}

class Instance extends RunningProgram {
  lines(message: string): LogLine[] {
    const complete = this.stdout.split("\n").slice(0, -1);
    return complete.filter((line) => line.includes(`"msg":"${message}"`)).map((line) => JSON.parse(line));
  }

  get stops(): number {
    return this.lines("partition stopped").length;
  }

  get load(): number {
    return this.lines("partition started").length - this.stops;
  }

  async url(): Promise<string> {
    return (await this.prints(/listening at (http:[^"]+)/))[1]!;
  }
}

test("the guide's service survives a deployment, a killed instance, a killed leader and an outage", async () => {
  const entryPoints = [join(ROOT, "examples/fastify-service/server.ts")];
  await build({
    entryPoints,
    outfile: PROGRAM,
    bundle: true,
    packages: "external",
    tsconfigRaw: {},
    format: "esm",
    platform: "node",
  });
  const cwd = mkdtempSync(join(tmpdir(), "menagerie-service-"));
  onTestFinished(() => {
    for (const path of [cwd, PROGRAM]) rmSync(path, { recursive: true, force: true });
  });
  const config = { tickTime: 2000, maxSessionTimeout: 40_000 };
  await using ensemble = await EnsembleProcesses.start({
    members: ["menagerie", "menagerie", "menagerie"],
    config,
  });
  await using zk = await connect(ensemble.connectString);
  await zk.putJson("/shop/config", {});

  const all: Instance[] = [];
  const live = new Map<string, Instance>();
  const launch = (name: string): Instance => {
    const env = {
      ...process.env,
      ZOOKEEPER: ensemble.connectString,
      PORT: "0",
      INSTANCE: name,
      SCHEDULE: "* * * * * *",
    };
    const instance = new Instance([process.execPath, PROGRAM], { cwd, env });
    all.push(instance);
    live.set(name, instance);
    return instance;
  };
  const stops = (): number => [...live.values()].reduce((sum, instance) => sum + instance.stops, 0);
  const balanced = () =>
    expect
      .poll(() => [...live.values()].map(({ load }) => load).sort(), {
        timeout: DEADLINE_MS,
        interval: POLL_MS,
      })
      .toEqual(live.size === 4 ? [16, 16, 16, 16] : [21, 21, 22]);
  const reports = (): string[] =>
    all.flatMap((instance) => instance.lines("report sent").map(({ due }) => due));

  for (const name of ["a", "b", "c"]) launch(name);
  await balanced();
  const gateway = await launch("gateway").url();
  await balanced();

  /** Sends requests until `incident` is over and the job has run again. Resolves with the number that failed. */
  async function failuresDuring(incident: () => Promise<unknown>): Promise<number> {
    const statuses: number[] = [];
    let isOver = false;
    const request = async (): Promise<boolean> => {
      statuses.push(
        await fetch(`${gateway}/relay`)
          .then((response) => response.text().then(() => response.status))
          .catch(() => 0),
      );
      return isOver && statuses.length >= 20;
    };
    const requests = until("the end of the incident", request, 3 * DEADLINE_MS);
    try {
      await incident();
      const before = reports().length;
      await until("the next report", () => reports().length > before, DEADLINE_MS, POLL_MS);
    } finally {
      isOver = true;
      await requests;
    }
    return statuses.filter((status) => status !== 200).length;
  }

  async function remove(name: string, signal: NodeJS.Signals): Promise<void> {
    const instance = live.get(name)!;
    live.delete(name);
    const before = stops();
    expect(await instance.end(signal), instance.stderr).toBe(signal === "SIGTERM" ? 0 : signal);
    await balanced();
    expect(stops() - before, "a departure interrupts no other partition").toBe(0);
  }

  const deployment = async (): Promise<void> => {
    for (const name of ["a", "b", "c"]) {
      await remove(name, "SIGTERM");
      const before = stops();
      launch(name);
      await balanced();
      expect(stops() - before, "a join moves only the newcomer's share").toBe(16);
    }
  };
  expect(await failuresDuring(deployment)).toBe(0);

  const failures = await failuresDuring(() => remove("b", "SIGKILL"));
  expect(failures).toBeGreaterThan(0);
  expect(failures).toBeLessThanOrEqual(3);

  const stopsBefore = stops();
  const { sid } = await ensemble.leader();
  expect(await failuresDuring(() => ensemble.kill(sid).then(() => ensemble.leaderOtherThan(sid)))).toBe(0);
  expect(stops()).toBe(stopsBefore);

  await zk.putJson("/shop/config", { greeting: "Welcome" });
  const greets = (url: string) =>
    until(
      "the new greeting",
      async () => (await (await fetch(url)).text()).startsWith("Welcome"),
      DEADLINE_MS,
    );
  for (const instance of live.values()) await greets(`${await instance.url()}/hello`);

  await ensemble.kill(...[1, 2, 3].filter((each) => each !== sid));
  await greets(`${await launch("b").url()}/relay`);
  expect(await Promise.all([...live.values()].map((instance) => instance.end("SIGTERM")))).toEqual([
    0, 0, 0, 0,
  ]);

  expect(reports()).toEqual([...new Set(reports())]);
  const stopTimes = new Map(
    all.flatMap((each) => each.lines("partition stopped")).map((line) => [line.fencingToken, line.time]),
  );
  const starts = all
    .flatMap((each) => each.lines("partition started"))
    .sort((x, y) => x.fencingToken - y.fencingToken);
  const freeAt = new Map<string, number>();
  for (const { partition, time, fencingToken } of starts) {
    expect(
      time,
      `the owners of ${partition} follow each other in the order of their tokens`,
    ).toBeGreaterThanOrEqual(freeAt.get(partition) ?? 0);
    freeAt.set(partition, stopTimes.get(fencingToken) ?? time);
  }
}, 400_000);
