import { parseThreshold, type Threshold } from "../../applications/thresholds.ts";
import type { DeadFlags, RepairFlags } from "../commands/apps/dead-letters.ts";
import type { JobFlags, JobsFlags, RescheduleFlags } from "../commands/apps/jobs.ts";
import type { AppsFlags } from "../commands/apps/list.ts";
import { type ArgumentDefinition, type CommandDefinition, defineCommand } from "../frame/definition.ts";
import { SESSION_FLAGS, type SessionFlags, YES_FLAG } from "../frame/flags.ts";
import { nonEmpty, repeated, seconds, wholeNumber } from "../frame/values.ts";
import { NOT_EXAMINED } from "./monitor.ts";

const load = () => import("../commands/apps/dead-letters.ts");
const loadJobs = () => import("../commands/apps/jobs.ts");
const loadPause = () => import("../commands/apps/pause.ts");

const QUEUE: ArgumentDefinition = { syntax: "<queue>", description: "the queue's path", complete: "znode" };
const IDS: ArgumentDefinition = { syntax: "[ids...]", description: "ids from `menagerie apps dead`" };
const ID: ArgumentDefinition = { syntax: "[id]", description: "the job's id" };
const JOB_KEY = {
  syntax: "--job-key <key>",
  description: "the key with which the job was put",
  parse: nonEmpty,
};

function thresholds(text: string, previous: readonly Threshold[] = []): Threshold[] {
  return [...previous, parseThreshold(text)];
}

const jobs = defineCommand<JobsFlags>({
  name: "jobs",
  summary: "list a queue's waiting, delayed and running jobs with their data",
  args: [QUEUE],
  flags: [
    { syntax: "--state <state>", description: "only these jobs", choices: ["waiting", "delayed", "running"] },
    { syntax: "--after <id>", description: "begin after this job", parse: nonEmpty },
    {
      syntax: "--page-size <count>",
      description: "the jobs on a page",
      parse: wholeNumber(1, 1000),
      default: 20,
    },
    ...SESSION_FLAGS,
  ],
  examples: ["menagerie apps jobs /shop/orders", "menagerie apps jobs /shop/orders --state running --json"],
  run: async (invocation) => (await loadJobs()).listJobs(invocation),
});

const find = defineCommand<JobFlags>({
  name: "find",
  summary: "show the state of one job, given its id or its key",
  args: [QUEUE, ID],
  flags: [JOB_KEY, ...SESSION_FLAGS],
  examples: [
    "menagerie apps find /shop/orders entry-100-0000000007",
    "menagerie apps find /shop/orders --job-key order-17",
  ],
  run: async (invocation) => (await loadJobs()).findJob(invocation),
});

const cancel = defineCommand<JobFlags>({
  name: "cancel",
  summary: "remove a job that is waiting, delayed or due for a retry",
  args: [QUEUE, ID],
  flags: [JOB_KEY, ...SESSION_FLAGS],
  examples: [
    "menagerie apps cancel /shop/orders entry-100-0000000007",
    "menagerie apps cancel /shop/orders --job-key order-17",
  ],
  run: async (invocation) => (await loadJobs()).cancelJob(invocation),
});

const reschedule = defineCommand<RescheduleFlags>({
  name: "reschedule",
  summary: "give a job that has a key another due time",
  details: "The job keeps its data, priority and ACL. It gets a new id, and its attempts start again.",
  args: [QUEUE],
  flags: [
    JOB_KEY,
    { syntax: "--delay <duration>", description: "how long from now it waits", parse: seconds(0, 1e9) },
    ...SESSION_FLAGS,
  ],
  examples: ["menagerie apps reschedule /shop/orders --job-key order-17 --delay 2h"],
  run: async (invocation) => (await loadJobs()).rescheduleJob(invocation),
});

const dead = defineCommand<DeadFlags>({
  name: "dead",
  summary: "list a queue's dead letters with their data and errors, newest first",
  args: [QUEUE],
  flags: [
    { syntax: "--page <number>", description: "the page to show", parse: wholeNumber(1), default: 1 },
    {
      syntax: "--page-size <count>",
      description: "the dead letters on a page",
      parse: wholeNumber(1, 1000),
      default: 20,
    },
    ...SESSION_FLAGS,
  ],
  examples: ["menagerie apps dead /shop/orders", "menagerie apps dead /shop/orders --page 2 --json"],
  run: async (invocation) => (await load()).listDeadLetters(invocation),
});

const retry = defineCommand<RepairFlags>({
  name: "retry",
  summary: "put dead letters back into their queue as new jobs, whose attempts start again",
  args: [QUEUE, IDS],
  flags: [{ syntax: "--all", description: "retry all that exist when the command starts" }, ...SESSION_FLAGS],
  examples: [
    "menagerie apps retry /shop/orders entry-100-0000000007-1a",
    "menagerie apps retry /shop/orders --all",
  ],
  run: async (invocation) => (await load()).repair("retry", invocation),
});

const discard = defineCommand<RepairFlags>({
  name: "discard",
  summary: "delete dead letters, after asking",
  args: [QUEUE, IDS],
  flags: [
    { syntax: "--all", description: "discard all that exist when the command asks" },
    YES_FLAG,
    ...SESSION_FLAGS,
  ],
  examples: [
    "menagerie apps discard /shop/orders entry-100-0000000007-1a",
    "menagerie apps discard /shop/orders --all",
  ],
  run: async (invocation) => (await load()).repair("discard", invocation),
});

const pause = defineCommand<SessionFlags>({
  name: "pause",
  summary: "keep a queue's workers from starting jobs; running jobs finish, and producers continue",
  details: "Only a WorkerQueue obeys a pause. Consumers of kazoo or a LockingQueue ignore it.",
  args: [QUEUE],
  flags: SESSION_FLAGS,
  examples: ["menagerie apps pause /shop/orders"],
  run: async (invocation) => (await loadPause()).pauseOrResume("pause", invocation),
});

const resume = defineCommand<SessionFlags>({
  name: "resume",
  summary: "end a queue's pause",
  args: [QUEUE],
  flags: SESSION_FLAGS,
  examples: ["menagerie apps resume /shop/orders"],
  run: async (invocation) => (await loadPause()).pauseOrResume("resume", invocation),
});

/** `menagerie apps`. */
export const apps: CommandDefinition = defineCommand<AppsFlags>({
  name: "apps",
  group: "monitor",
  summary: "list queues, partition groups, scheduled jobs and services, problems first",
  details:
    "It also checks each znode that has a PATH.schema.json against that JSON Schema. " +
    "An age such as 26h applies to all applications, and /jobs/report=26h to those at and below that path. The --warn " +
    "flags may be repeated. A path that matches no application is a warning, and warnings change no exit code. " +
    "Exit codes: 0 no problems, 1 a problem, 3 no problem was found, but the search was cut short, denied or failed.",
  usageExitCode: NOT_EXAMINED,
  args: [{ syntax: "[path]", description: "where to search", default: "/", complete: "znode" }],
  flags: [
    {
      syntax: "--search-limit <count>",
      description: "how many znodes to examine, besides those of the applications (default: 50000)",
      parse: wholeNumber(1),
    },
    {
      syntax: "--registry <path>",
      description: "take every empty child of this path for a service without instances; may be repeated",
      parse: repeated,
      complete: "znode",
    },
    {
      syntax: "--warn-waiting <age>",
      description: "warn if a due job has waited this long, and none is taken (default: 1m)",
      parse: thresholds,
    },
    {
      syntax: "--warn-taken <age>",
      description: "warn if a job has been taken for this long (default: 15m)",
      parse: thresholds,
    },
    {
      syntax: "--warn-last-run <age>",
      description: "warn if a scheduled job has not started for this long (default: never)",
      parse: thresholds,
    },
    {
      syntax: "--ensemble <name>",
      description: "add this name to the gauges as the label ensemble",
      parse: nonEmpty,
    },
    { syntax: "--prometheus", description: "print gauges in Prometheus's text format", conflicts: ["json"] },
    {
      syntax: "--prometheus-file <file>",
      description: "also write the gauges to this file atomically, for node_exporter",
      parse: nonEmpty,
      complete: "file",
    },
    ...SESSION_FLAGS,
  ],
  examples: [
    "menagerie apps",
    "menagerie apps /shop --json",
    "menagerie apps /shop --warn-last-run 26h --warn-taken /shop/videos=2h",
    "menagerie apps /shop --prometheus-file /var/lib/node_exporter/shop.prom",
  ],
  subcommands: [jobs, find, cancel, reschedule, dead, retry, discard, pause, resume],
  run: async (invocation) => (await import("../commands/apps/list.ts")).listApplications(invocation),
});
