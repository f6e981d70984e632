import { existsSync, rmSync } from "node:fs";
import { expect } from "vitest";
import { Lock } from "../../../../src/recipes/index.ts";
import { startFaultProxy } from "../../../../src/testing/index.ts";
import type { CommandCases, FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";
import { framesOf } from "../../../support/cli/recording-relay.ts";
import { until } from "../../../support/until.ts";

/** The cases that `once` shares. */
export function supervisionCases(command: string): CommandCases {
  return {
    async "--on-suspended"(t) {
      const script = t.file("script", `: > "$0.runs"; until [ -e "$0.ends" ]; do sleep 0.02; done`);
      await using proxy = await startFaultProxy({ target: `127.0.0.1:${t.server.clientPort}` });
      const flags = `--server ${proxy.connectString} --session-timeout 40 --on-suspended stop`;
      const { result } = t.start(`${command} ${t.path} ${flags} -- sh ${script}`);
      await until("the command runs", () => existsSync(`${script}.runs`), 50_000, 5);
      let hasEnded = false;
      void result.then(() => (hasEnded = true));
      proxy.cut();
      await until("the command has noticed", () => hasEnded || proxy.acceptedCount > 1, 50_000, 5);
      t.file("script.ends", "");
      expect((await t.ends(result)).code).toBe(76);
    },
    async "--wait-for"(t) {
      // The job ends when its script is removed.
      const script = t.file("script", `(while [ -e "$0" ]; do sleep 0.02; done) >/dev/null 2>&1 &`);
      const running = t.start(`${command} ${t.path} --wait-for command -- sh ${script}`);
      let hasEnded = false;
      void running.result.then(() => (hasEnded = true));
      await until("menagerie ends or waits", () => hasEnded || running.text.err !== "", 50_000, 5);
      rmSync(script);
      expect(await t.ends(running.result)).toMatchObject({ code: 0, err: "" });
    },
  };
}

function holdCases(command: string): CommandCases {
  /** Resolves once a command that ignores SIGTERM runs. */
  async function holding(t: FlagWorld, flags: string) {
    const script = t.file("script", `trap '' TERM; : > "$0.runs"; exec sleep 600`);
    const running = t.start(`${command} ${t.path} ${flags} -- sh ${script}`);
    await until("the command runs", () => existsSync(`${script}.runs`), 50_000, 5);
    return running;
  }
  return {
    ...supervisionCases(command),
    async "--wait"(t) {
      await using _hold = await new Lock(t.zk, t.path).acquire();
      expect((await t.ends(t.run(`${command} ${t.path} --wait 10ms -- false`))).code).toBe(75);
    },
    async "--id"(t) {
      await holding(t, "--id web1");
      expect(await new Lock(t.zk, t.path).contenders()).toEqual(["web1"]);
    },
    async "--session-timeout"(t) {
      await t.ok(
        `${command} ${t.path} --session-timeout 39 --server ${await t.relay(t.server.clientPort)} -- true`,
      );
      expect(framesOf(t.connections[0]!)[0]!.readInt32BE(12)).toBe(39_000);
    },
    async "--kill-after"(t) {
      const { result } = await holding(t, "--kill-after 1h --kill-after 0");
      await t.zk.delete(`${t.path}/${(await t.zk.children(t.path)).children[0]}`);
      expect((await t.ends(result)).code).toBe(76);
    },
  };
}

export default {
  lock: { ...holdCases("lock"), line: (t) => `lock ${t.path} -- true` },
  elect: {
    ...holdCases("elect"),
    line: (t) => `elect ${t.path} --list`,
    async "--list"(t) {
      await using _hold = await new Lock(t.zk, t.path, { data: "web1" }).acquire();
      expect(await t.ok(`elect ${t.path} --wait 0 --list`)).toBe("web1\n");
    },
  },
} satisfies FlagCases;
