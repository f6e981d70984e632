// These cases share one ensemble. They have no permission to change its members, so a lost --dry-run changes nothing.
import { existsSync, readFileSync } from "node:fs";
import { expect } from "vitest";
import { PlanDirectory } from "../../../../src/tools/migrate/plan-directory.ts";
import {
  type CommandCases,
  connectionCases,
  type FlagCase,
  type FlagCases,
} from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";
import { until } from "../../../support/until.ts";

/** A member that has just been behind is judged again. */
const plans =
  (line: string, summary: string): FlagCase =>
  async (t) => {
    await t.useEnsemble();
    const isCaughtUp = async () => (await t.json("member list --json"))[0].tolerates === 1;
    await until("all members have caught up", isCaughtUp, 50_000);
    expect(await t.ok(line)).toContain(summary);
  };

const memberCases = (line: string): CommandCases => ({ line: () => `member ${line}`, needsEnsemble: true });

const COMMANDS = ["stop-apache", "start-menagerie", "stop-menagerie", "start-apache"]
  .map((name) => `--${name} 'false {id}'`)
  .join(" ");

async function savePlan(t: FlagWorld): Promise<string> {
  const { ports } = await t.useEnsemble();
  await t.ok(`migrate plan ${ports.map((port) => `127.0.0.1:${port}`)} ${COMMANDS} --out ${t.dir}/plan`);
  return `${t.dir}/plan`;
}

/** The plan for the standalone server, which has objections. */
const assess = async (t: FlagWorld, flags: string) =>
  JSON.parse((await t.run(`migrate plan --json ${flags}`)).out);

const fills =
  (flag: string, field: string): FlagCase =>
  async (t) =>
    expect((await assess(t, `${flag} 'run {port}'`)).plan.servers[0].commands[field]).toBe(
      `run ${t.server.clientPort}`,
    );

function withJmx(t: FlagWorld): string {
  t.file("java.env", "JMXPORT=9010\n");
  return `--config-file ${t.file("zoo.cfg", `dataDir=${t.dir}/data\nclientPort=2181\n`)}`;
}

/** A rollout opens its sessions only once it reaches every member. */
const rolloutCases = connectionCases(async (t, flags) => {
  const relays = await Promise.all((await t.useEnsemble()).ports.map((port) => t.relay(port)));
  await t.ok(`rollout --server ${relays} --skip 1,2,3 ${flags} -- true`);
  return t.connections;
});

export default {
  "leader transfer": {
    needsEnsemble: true,
    line: async (t) => `leader transfer ${(await t.useEnsemble()).leader}`,
  },
  "member list": memberCases("list"),
  "member add": {
    ...memberCases("add 4 127.0.0.1:1:2;3 --dry-run"),
    "--dry-run": plans("member add 4 127.0.0.1:1:2;3 --dry-run", "Would add server 4 as an observer."),
  },
  "member promote": {
    ...memberCases("promote 1"),
    async "--wait"(t) {
      await t.useDegradedEnsemble();
      const { members } = (await t.json("member list --json"))[0];
      const { id } = members.find(({ state }: { state: string }) => state === "unreachable");
      expect((await t.run(`member promote ${id} --wait 0.1`)).err).toContain("Waiting");
    },
    "--dry-run": plans("member promote 1 --json --dry-run", '"dryRun":true'),
  },
  "member remove": {
    ...memberCases("remove 9"),
    "--above": plans("member remove --above 2 --force --dry-run", "Would remove server 3."),
    "--force": plans("member remove 2 --force --dry-run", "Would remove server 2."),
    "--dry-run": plans("member remove 2 --force --dry-run", "Would remove server 2."),
  },
  "member replace": {
    ...memberCases("replace 9 1"),
    "--force": plans("member replace 2 3 --force --dry-run", "Would replace server 2 by server 3."),
    "--dry-run": plans("member replace 2 3 --force --dry-run", "Would replace server 2 by server 3."),
  },
  rollout: {
    needsEnsemble: true,
    line: () => "rollout --skip 2,3 -- true",
    "--auth": rolloutCases["--auth"]!,
    "--auth-file": rolloutCases["--auth-file"]!,
    "--dry-run": plans("rollout --dry-run -- false {id}", "Would run for server 1"),
    "--skip": plans("rollout --skip 1,3 -- test {id} = 2", "[1/1]"),
    async "--timeout"(t) {
      await t.useEnsemble();
      expect((await t.run("rollout --timeout 1.1 --timeout 1 -- sleep {id}00")).err).toContain(" 1 s");
    },
    async "--settle"(t) {
      await plans("rollout --skip 1,2 --settle 7 -- true", "Done")(t);
      expect(t.pauses).toContain(7000);
    },
  },
  "migrate plan": {
    line: () => "migrate plan",
    "--config-file": async (t) => expect((await assess(t, withJmx(t))).blockers.join()).toContain("JMX"),
    async "--accept"(t) {
      const blocker = (await assess(t, withJmx(t))).blockers.find((text: string) => text.includes("JMX"));
      const { blockers } = await assess(t, `${withJmx(t)} --accept ${/\[([\w-]+)\]/.exec(blocker)![1]}`);
      expect(blockers).not.toContain(blocker);
    },
    "--stop-apache": fills("--stop-apache", "stopApache"),
    "--start-menagerie": fills("--start-menagerie", "startMenagerie"),
    "--stop-menagerie": fills("--stop-menagerie", "stopMenagerie"),
    "--start-apache": fills("--start-apache", "startApache"),
    "--check": fills("--check", "check"),
    "--out": async (t) => expect(existsSync(`${await savePlan(t)}/plan.json`)).toBe(true),
  },
  "migrate run": {
    async line(t) {
      const plan = JSON.parse(readFileSync(`${await savePlan(t)}/plan.json`, "utf8"));
      for (const server of plan.servers) server.address = await t.relay(Number(server.address.split(":")[1]));
      t.file("plan/plan.json", JSON.stringify(plan));
      return `migrate run ${t.dir}/plan --timeout 20`;
    },
    async "--back"(t) {
      expect(await t.ok(`migrate run ${await savePlan(t)} --steps 0 --back`)).toContain(
        "0 of 3 servers run Apache",
      );
    },
    "--steps": async (t) => t.ok(`migrate run ${await savePlan(t)} --back --steps 0`),
    async "--timeout"(t) {
      const plan = JSON.parse(readFileSync(`${await savePlan(t)}/plan.json`, "utf8"));
      t.file("plan/plan.json", JSON.stringify({ ...plan, membership: "other" }));
      expect((await t.run(`migrate run ${t.dir}/plan --timeout 1.1 --timeout 1`)).err).toMatch(/ 1 s/);
    },
    async "--settle"(t) {
      const plan = await savePlan(t);
      await new PlanDirectory(plan).writeStep({ id: 1, program: "Menagerie" });
      await t.ok(`migrate run ${plan} --settle 7`);
      expect(t.pauses).toContain(7000);
    },
  },
} satisfies FlagCases;
