import { existsSync } from "node:fs";
import { expect } from "vitest";
import type { FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";
import { freeBasePort, freePort } from "../../../support/free-port.ts";

/** Resolves with the greeting. The first flags keep a server that has lost a later one from the default ports. */
async function quickstart(t: FlagWorld, flags: string): Promise<string> {
  const admin = flags.includes("--admin-port") ? "" : "-D zookeeper.admin.enableServer=false";
  const server = t.spawn(`server --quickstart --port 0 --admin-port 0 ${admin} ${flags}`);
  await server.printed(/Ready: .*\n.*\n/);
  return server.text.out;
}

const config = (t: FlagWorld) => t.file("zoo.cfg", `dataDir=${t.dir}/data\nclientPort=2181\n`);
const WITH_JMX = { variables: { JMXPORT: "9010" } };

export default {
  server: {
    "--quickstart": async (t) => expect(await quickstart(t, "")).toContain("Only this machine can connect"),
    async "--port"(t) {
      const port = await freePort();
      expect(await quickstart(t, `--port ${port}`)).toContain(`clients to 127.0.0.1:${port};`);
    },
    async "--address"(t) {
      expect(await quickstart(t, "--address 127.0.0.1")).not.toContain("--address 0.0.0.0");
    },
    async "--data-dir"(t) {
      await quickstart(t, "--data-dir elsewhere");
      expect(existsSync(`${t.dir}/elsewhere/version-2`)).toBe(true);
    },
    async "--admin-port"(t) {
      const port = await freePort();
      expect(await quickstart(t, `--admin-port ${port}`)).toContain(`look at http://127.0.0.1:${port}/`);
    },
    async "--define"(t) {
      const flags = "--port x --define zookeeper.snapCount=many";
      expect((await t.run(`server --quickstart --admin-port 0 ${flags}`)).err).toContain("snapCount");
    },
  },
  // Both cases end before a server starts. scenario/ensemble/menagerie-ensemble.test.ts runs whole ensembles.
  ensemble: {
    async "--data-dir"(t) {
      const first = t.file("first", "");
      const second = t.file("second", "");
      const port = await freeBasePort([0, 707, 1007, 1707]);
      const { code, err } = await t.run(
        `ensemble 1 --base-port ${port} --data-dir ${first} --data-dir ${second}`,
      );
      expect([code, err]).toEqual([2, expect.stringContaining(second)]);
    },
    async "--base-port"(t) {
      const { adminPort, clientPort } = t.server;
      const { err } = await t.run(
        `ensemble 1 --data-dir ${t.dir}/new --base-port ${adminPort} --base-port ${clientPort}`,
      );
      expect(err).toContain(`port ${clientPort} of 127.0.0.1 is in use`);
    },
  },
  check: {
    line: (t) => `check ${config(t)}`,
    async "--config-dir"(t) {
      config(t);
      expect(await t.ok(`check --config-dir ${t.dir}`)).toContain(`data in ${t.dir}/data`);
    },
    "--strict": async (t) => expect((await t.run(`check ${config(t)} --strict`, WITH_JMX)).code).toBe(2),
    async "--accept"(t) {
      const [, name] = /\[([\w-]+)\]/.exec((await t.run(`check ${config(t)}`, WITH_JMX)).err)!;
      await t.ok(`check ${config(t)} --strict --accept ${name}`, WITH_JMX);
    },
  },
} satisfies FlagCases;
