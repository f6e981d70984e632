import { Command } from "commander";
import { MENAGERIE_VERSION, VERSION_LINE } from "../base/version.ts";
import { addBackup } from "./backup-program.ts";
import { addCerts } from "./certs-program.ts";
import type { DashboardOptions } from "./commands/dashboard.ts";
import type { PasswdOptions } from "./commands/passwd.ts";
import type { ServerFlags } from "./commands/server.ts";
import { addDoctorTools } from "./doctor-program.ts";
import { addHistory } from "./history-program.ts";
import { processOutput } from "./output.ts";
import { addRecover } from "./recover-program.ts";
import { addToolkits } from "./toolkits-program.ts";

/** The `menagerie` program. Each subcommand imports its code only when it runs. */
const program = new Command("menagerie")
  .description("ZooKeeper, rebuilt in TypeScript")
  .version(`${VERSION_LINE} (menagerie ${MENAGERIE_VERSION})`)
  .enablePositionalOptions();

program
  .command("server")
  .description("run a server in the foreground, or one of the verbs of zkServer.sh")
  .argument(
    "[words...]",
    "a configuration file; or: port datadir [ticktime] [maxcnxns]; or a verb and a configuration file",
  )
  .option("--quickstart", "run a server to try things out with, unless there is a configuration file")
  .option("--port <port>", "quickstart: the client port (default: 2181)")
  .option("--address <address>", "quickstart: who can connect; 0.0.0.0 for everybody (default: this machine)")
  .option("--data <directory>", "quickstart: where the data is kept (default: ./data)")
  .option(
    "--admin-port <port>",
    "quickstart: the port of the AdminServer (default: 8080, or a free one if that is in use)",
  )
  .option("-D, --define <property=value>", "a system property; may be given several times", collect, [])
  .action(async (args: string[], options: ServerFlags) => {
    const { server } = await import("./commands/server.ts");
    exit(await server(args, options, process.env, processOutput));
  });

program
  .command("ensemble")
  .description("run several servers on this machine that are one ensemble, until Ctrl-C")
  .argument("[servers]", "how many, 1 to 9", "3")
  .option("--dir <directory>", "where their directories are; made at the first start", "./data-ensemble")
  .option(
    "--base-port <port>",
    "first start: the client port of the first server; for each other the servers listen 707 and 1707 above theirs (default: 2181 if free)",
  )
  .action(async (servers: string, options: { dir: string; basePort?: string }) => {
    const { ensemble } = await import("./commands/ensemble.ts");
    exit(await ensemble(servers, options, processOutput));
  });

program
  .command("dashboard")
  .description("serve the dashboard for running Menagerie or Apache ZooKeeper servers, until Ctrl-C")
  .argument("<servers>", "the client addresses of all members, such as zk1:2181,zk2:2181,zk3:2181")
  .option("--port <port>", "the port to listen on; 0 for any free port", "8180")
  .option("--address <address>", "the address to listen on; 0.0.0.0 lets other machines in", "127.0.0.1")
  .option(
    "--admin <list>",
    "their AdminServers: one port for all, a port or URL for each, or none (default: 8080)",
  )
  .option("--allow-host <name>", "a further host name that browsers may use; may be repeated", collect, [])
  .option("--read-only", "allow no changes, even after signing in")
  .option("--client-configuration <file>", "the TLS properties of a client, as for the shell")
  .action(async (servers: string, options: DashboardOptions) => {
    const { dashboard } = await import("./commands/dashboard.ts");
    exit(await dashboard(servers, options, processOutput));
  });

program
  .command("check")
  .description("say what a server would make of a configuration, without starting one")
  .argument("[cfgfile]", "default: zoo.cfg in the configuration directory")
  .option("--config <directory>", "the configuration directory")
  .option(
    "--accept <names>",
    "do without what these differences break, separated by commas",
    (text, all: string[]) => [...all, ...text.split(",")],
    [],
  )
  .action(async (file: string | undefined, { config, accept }: { config?: string; accept: string[] }) => {
    const { check } = await import("./commands/check.ts");
    exit(await check({ configDir: config, configName: file, accept }, process.env, processOutput));
  });

program
  .command("initialize")
  .description("make an empty data directory, as zkServer-initialize.sh does")
  .allowUnknownOption()
  .helpOption(false)
  .argument("[words...]")
  .action(async (args: string[]) => {
    const { initialize } = await import("./commands/initialize.ts");
    exit(await initialize(args, process.env, processOutput));
  });

program
  .command("cli")
  .description("the shell: one command, or a session, as zkCli.sh")
  .allowUnknownOption()
  .passThroughOptions()
  .helpOption(false)
  .argument("[words...]")
  .action(async (args: string[]) => {
    const { runZkCli } = await import("./shell/run-zk-cli.ts");
    exit(await runZkCli(args, process.env));
  });

program
  .command("purge")
  .description("delete old snapshots and logs, as zkCleanup.sh does")
  .allowUnknownOption()
  .helpOption(false)
  .argument("[words...]")
  .action(async (args: string[]) => {
    const { purge } = await import("./commands/purge.ts");
    exit(await purge(args, process.env, processOutput));
  });

addBackup(program, exit);
addToolkits(program, exit);
addHistory(program, exit);
addCerts(program, exit);
addDoctorTools(program, exit);
addRecover(program, exit);

program
  .command("passwd")
  .description("give a user a password for SASL: asked at the terminal, or the first line of the input")
  .argument("<file>", "the one that sasl.passwordFile names in zoo.cfg; made if there is none")
  .argument("<user>")
  .option("--delete", "take the user out of the file")
  .action(async (file: string, user: string, options: PasswdOptions) => {
    const [{ passwd }, { askNewPassword }] = await Promise.all([
      import("./commands/passwd.ts"),
      import("./ask-password.ts"),
    ]);
    const ask = (prompt: string) => askNewPassword(process.stdin, prompt, processOutput.err);
    exit(await passwd(file, user, options, ask, processOutput));
  });

function collect(value: string, previous: readonly string[]): string[] {
  return [...previous, value];
}

/** Exits at once, so that a handle that a command left open cannot keep the process alive. */
function exit(code: number): never {
  process.exit(code);
}

await program.parseAsync();
