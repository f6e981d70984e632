import { existsSync } from "node:fs";
import { expect } from "vitest";
import { ScheduledJob } from "../../../../src/recipes/index.ts";
import { startFaultProxy } from "../../../../src/testing/index.ts";
import type { FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";
import { framesOf } from "../../../support/cli/recording-relay.ts";
import { until } from "../../../support/until.ts";
import { supervisionCases } from "./coordination.ts";

const lastRun = (t: FlagWorld) => new ScheduledJob(t.zk, t.path).lastRun();

export default {
  once: {
    line: (t) => `once ${t.path} --last`,
    ...supervisionCases("once"),
    async "--period"(t) {
      await t.ok(`once ${t.path} --period 10000019 -- true`);
      expect((await lastRun(t))!.dueMs % 10_000_019_000).toBe(0);
    },
    async "--offset"(t) {
      const nowS = Math.floor(Date.now() / 1000);
      for (const dueS of [nowS - 80_000, nowS - 60]) {
        await t.ok(`once ${t.path} --period 1d --offset ${dueS % 86_400} -- true`);
        expect((await lastRun(t))!.dueMs).toBe(dueS * 1000);
      }
    },
    async "--skip-exit-code"(t) {
      const line = `once ${t.path} --period 365d --skip-exit-code 9 -- true`;
      expect([(await t.run(line)).code, (await t.run(line)).code]).toEqual([0, 9]);
    },
    async "--last"(t) {
      await new ScheduledJob(t.zk, t.path, { identifier: "web1" }).run(0, () => {});
      expect(await t.ok(`once ${t.path} --last`)).toBe("1970-01-01T00:00:00.000Z succeeded on web1\n");
    },
    async "--wait"(t) {
      await using proxy = await startFaultProxy({ target: `127.0.0.1:${t.server.clientPort}` });
      proxy.refuse();
      expect(
        (await t.ends(t.run(`once ${t.path} --wait 10ms --server ${proxy.connectString} -- true`))).code,
      ).toBe(75);
    },
    async "--id"(t) {
      await t.ok(`once ${t.path} --id web1 -- true`);
      expect((await lastRun(t))?.identifier).toBe("web1");
    },
    async "--session-timeout"(t) {
      await t.ok(
        `once ${t.path} --session-timeout 39 --server ${await t.relay(t.server.clientPort)} -- true`,
      );
      expect(framesOf(t.connections[0]!)[0]!.readInt32BE(12)).toBe(39_000);
    },
    async "--kill-after"(t) {
      const script = t.file("script", `trap '' TERM; : > "$0.runs"; exec sleep 600`);
      const { result } = t.start(`once ${t.path} --kill-after 1h --kill-after 0 -- sh ${script}`);
      await until("the command runs", () => existsSync(`${script}.runs`), 50_000, 5);
      await t.zk.delete(`${t.path}/running`);
      expect((await t.ends(result)).code).toBe(76);
    },
  },
} satisfies FlagCases;
