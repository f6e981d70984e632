import type { PlanFlags, RunFlags } from "../commands/migrate.ts";
import { defineCommand } from "../frame/definition.ts";
import { JSON_FLAG, SERVER_FLAGS } from "../frame/flags.ts";
import { repeated, wholeNumber } from "../frame/values.ts";
import { NOT_EXAMINED, SERVERS_ARGUMENT } from "./monitor.ts";
import { ADMIN_LIST_FLAG, PACE_FLAGS } from "./rollout.ts";
import { ACCEPT_FLAG } from "./servers.ts";

const plan = defineCommand<PlanFlags>({
  name: "plan",
  summary: "examine an ensemble, and print the steps with their checks",
  details:
    "Commands may use {id}, {host} and {port}, and you can edit them for each server in plan.json. A stop " +
    "command must succeed even if nothing was running. The servers must allow the four-letter commands " +
    "`conf` and `mntr`, unless you specify --admin.",
  args: [SERVERS_ARGUMENT],
  flags: [
    {
      syntax: "--config-file <file>",
      description: "a copy of a member's zoo.cfg; may be repeated",
      aliases: ["--config"],
      parse: repeated,
      default: [],
      complete: "file",
    },
    {
      ...ACCEPT_FLAG,
      description: "accept these differences, or changes of these settings, separated by commas",
    },
    {
      syntax: "--stop-apache <command>",
      description: "stops Apache on one server, and waits until it has exited",
    },
    {
      syntax: "--start-menagerie <command>",
      description: "starts Menagerie on one server, in the background",
    },
    { syntax: "--stop-menagerie <command>", description: "stops Menagerie on one server, for a rollback" },
    { syntax: "--start-apache <command>", description: "starts Apache on one server, for a rollback" },
    { syntax: "--check <command>", description: "must succeed for every server before the first is stopped" },
    {
      syntax: "--out <directory>",
      description: "save the plan in this directory, for migrate run",
      complete: "directory",
    },
    JSON_FLAG,
    ...SERVER_FLAGS,
    ADMIN_LIST_FLAG,
  ],
  examples: [
    "menagerie migrate plan --server zk1:2181,zk2:2181,zk3:2181 --config-file zoo.cfg",
    "menagerie migrate plan --stop-apache 'ssh {host} systemctl stop zookeeper'",
  ],
  run: async (invocation) => (await import("../commands/migrate.ts")).migratePlan(invocation),
});

const run = defineCommand<RunFlags>({
  name: "run",
  summary: "run a plan and stop at a failed check; run it again to resume",
  args: [
    {
      syntax: "<directory>",
      description: "the directory that migrate plan --out created",
      complete: "directory",
    },
  ],
  flags: [
    { syntax: "--back", description: "return the servers to Apache ZooKeeper" },
    {
      syntax: "--steps <count>",
      description: "replace at most this many servers; 0 only runs the checks",
      parse: wholeNumber(0, 255),
    },
    ...PACE_FLAGS,
    JSON_FLAG,
    // The plan names the servers.
    ...SERVER_FLAGS.slice(1),
  ],
  examples: ["menagerie migrate run ./plan --steps 1", "menagerie migrate run ./plan --back"],
  run: async (invocation) => (await import("../commands/migrate.ts")).migrateRun(invocation),
});

/** `menagerie migrate`. */
export const migrate = defineCommand({
  name: "migrate",
  group: "operate",
  summary: "replace the servers of an Apache ensemble one by one, or roll back",
  usageExitCode: NOT_EXAMINED,
  examples: ["menagerie migrate plan --server zk1:2181,zk2:2181,zk3:2181", "menagerie migrate run ./plan"],
  subcommands: [plan, run],
});
