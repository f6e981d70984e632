import type { Command } from "commander";
import type { CertsOptions, CertsVerb } from "./commands/certs.ts";
import { processOutput } from "./output.ts";

/** Adds `menagerie certs` with its own commands. */
export function addCerts(program: Command, exit: (code: number) => never): void {
  const certs = program
    .command("certs")
    .description("make an authority, and certificates for servers and clients")
    .addHelpText(
      "after",
      `
An ensemble of three and one program that uses it:
  menagerie certs init
  menagerie certs server zk1.example.com 10.0.0.1
  menagerie certs server zk2.example.com 10.0.0.2
  menagerie certs server zk3.example.com 10.0.0.3
  menagerie certs client billing
  menagerie certs list`,
    );
  const add = (verb: CertsVerb, args: string, description: string): Command =>
    certs
      .command(`${verb} ${args}`.trim())
      .description(description)
      .option("--dir <directory>", "where authority and certificates are kept", "./certs")
      .action(async (...args: unknown[]) => {
        const { certs: run } = await import("./commands/certs.ts");
        const command = args.at(-1) as Command;
        exit(run(verb, command.args, command.opts<CertsOptions>(), processOutput));
      });
  const AT = [
    "--at <directory>",
    "where the files will be on their machine, for the lines that are printed",
  ] as const;

  add("init", "", "make the authority that signs all certificates")
    .option("--name <name>", 'the name of the authority (default: "ZooKeeper authority")')
    .option("--days <days>", "how long it is valid (default: 3650)");
  add("server", "<host> [hosts...]", "make key and certificate of a server")
    .option("--days <days>", "how long it is valid (default: 365)")
    .option(...AT);
  add("client", "<name>", "make key and certificate of a program or a person")
    .option("--days <days>", "how long it is valid (default: 365)")
    .option(...AT);
  add("renew", "[names...]", "renew the named certificates, or all that are due").option(
    "--days <days>",
    "how long they are valid (default: as long as before)",
  );
  add("revoke", "[names...]", "revoke certificates; without names, only write the revocation list");
  add("list", "[name]", "list the certificates, or print the settings for one").option(...AT);
}
