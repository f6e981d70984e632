import { type Command, InvalidArgumentError, Option } from "commander";
import { parseWholeUnits } from "../base/duration.ts";
import type { DoctorOptions } from "./commands/doctor.ts";
import type { PlanOptions, RunFlags } from "./commands/migrate.ts";
import type { TopOptions } from "./commands/top.ts";
import { processOutput } from "./output.ts";

type Exit = (code: number) => never;

const SERVERS = "the client addresses of all members, such as zk1:2181,zk2:2181,zk3:2181";

/** Adds `menagerie doctor`, `menagerie migrate` and `menagerie top`. */
export function addDoctorTools(program: Command, exit: Exit): void {
  // Exit codes 1 and 2 are verdicts about the servers, so a wrong command line gets 3.
  const add = (name: string): Command =>
    program.command(name).exitOverride(({ exitCode }) => exit(exitCode === 0 ? 0 : 3));
  defineDoctor(add("doctor"), exit);
  const migrate = add("migrate").description(
    "replace the servers of an Apache ensemble one by one, or go back",
  );
  definePlan(migrate.command("plan"), exit);
  defineRun(migrate.command("run"), exit);
  defineTop(add("top"), exit);
}

function defineDoctor(command: Command, exit: Exit): void {
  withAccess(command)
    .description("find what is wrong with a zoo.cfg, a data directory or running servers; changes nothing")
    .argument("[target]", `a zoo.cfg, a data directory, or ${SERVERS}`)
    .option(
      "--seconds <seconds>",
      "running servers: the time between the two readings",
      secondsBetween(1, 3600),
      3,
    )
    .option("--data-log-dir <directory>", "a data directory: its dataLogDir, if that is another one")
    .option("--no-data", "a zoo.cfg: do not read the data directories")
    .option("--advice", "also show suggestions, which do not affect the exit code")
    .option(
      "--ignore <checks>",
      "leave out these checks, separated by commas",
      (text, all: string[]) => [...all, ...text.split(",")],
      [],
    )
    .option("--json", "print one JSON object")
    .option("--list", "list all checks")
    .addHelpText(
      "after",
      "\nExit codes: 0 healthy, 1 warnings, 2 errors, 3 the target could not be examined.",
    )
    .action(async (target: string | undefined, options: DoctorOptions) => {
      const { doctor } = await import("./commands/doctor.ts");
      exit(await doctor(target, options, process.env, processOutput));
    });
}

function definePlan(command: Command, exit: Exit): void {
  withAccess(command)
    .description("read an ensemble, and print the steps with their checks")
    .argument("<servers>", SERVERS)
    .option(
      "--config <file>",
      "a copy of a member's zoo.cfg; may be repeated",
      (file, all: string[]) => [...all, file],
      [],
    )
    .option(
      "--accept <names>",
      "do without what these differences break, separated by commas",
      (text, all: string[]) => [...all, ...text.split(",")],
      [],
    )
    .option("--stop-apache <command>", "stops Apache on one server, and returns when it has ended")
    .option("--start-menagerie <command>", "starts Menagerie on one server, in the background")
    .option("--stop-menagerie <command>", "stops Menagerie on one server, for the way back")
    .option("--start-apache <command>", "starts Apache on one server, for the way back")
    .option("--check <command>", "must succeed for every server before the first is stopped")
    .option("--out <directory>", "save the plan there, for migrate run")
    .option("--json", "print one JSON object")
    .addHelpText(
      "after",
      "\nCommands may use {id}, {host} and {port}: --stop-apache 'ssh {host} systemctl stop zookeeper'",
    )
    .action(async (servers: string, options: PlanOptions) => {
      const { migratePlan } = await import("./commands/migrate.ts");
      exit(await migratePlan(servers, options, process.env, processOutput));
    });
}

function defineRun(command: Command, exit: Exit): void {
  command
    .description("take the steps of a plan, and stop where a check fails; run it again to resume")
    .argument("<directory>", "the directory that migrate plan --out has written")
    .option("--back", "return the servers to Apache ZooKeeper")
    .option("--steps <count>", "replace only so many servers; 0 only runs the checks", between(0, 255))
    .option(
      "--timeout <seconds>",
      "how long each command and each check may take",
      secondsBetween(1, 86_400),
      300,
    )
    .option("--settle <seconds>", "the pause after each server", secondsBetween(0, 86_400), 10)
    .action(async (directory: string, flags: RunFlags) => {
      const { migrateRun } = await import("./commands/migrate.ts");
      exit(await migrateRun(directory, flags, process.env, processOutput));
    });
}

function defineTop(command: Command, exit: Exit): void {
  withAccess(command)
    .description("watch running Menagerie or Apache ZooKeeper servers and their clients in the terminal")
    .argument("<servers>", SERVERS)
    .option("--interval <seconds>", "the time between updates", secondsBetween(1, 3600), 2)
    .addOption(
      new Option("--sort <order>", "the order of the clients")
        .choices(["rate", "queued", "received", "newest"])
        .default("rate"),
    )
    .option("--once", "print one screen as plain text, which is the default without a terminal")
    .action(async (servers: string, options: TopOptions) => {
      const { top } = await import("./commands/top.ts");
      exit(await top(servers, options, process.env, processOutput));
    });
}

function withAccess(command: Command): Command {
  return command
    .option("--admin <list>", "also ask the AdminServers: one port for all, or a port or URL for each")
    .option("--client-configuration <file>", "the TLS and SASL properties of a client, as for the shell");
}

function between(lowest: number, highest: number): (text: string) => number {
  return (text) => {
    if (/^\d+$/.test(text) && Number(text) >= lowest && Number(text) <= highest) return Number(text);
    throw new InvalidArgumentError(`Write a whole number from ${lowest} to ${highest}.`);
  };
}

function secondsBetween(lowest: number, highest: number): (text: string) => number {
  return (text) => {
    const seconds = parseWholeUnits(text, 1000);
    if (seconds !== undefined && seconds >= lowest && seconds <= highest) return seconds;
    throw new InvalidArgumentError(
      `Write a whole number from ${lowest} to ${highest}. A unit may follow, as in 5m.`,
    );
  };
}
