import type { CertsOptions, CertsVerb } from "../commands/security/certs/certs.ts";
import type { PasswdOptions } from "../commands/security/passwd.ts";
import { type CommandDefinition, defineCommand, type FlagDefinition } from "../frame/definition.ts";
import { JSON_FLAG, SERVER_FLAGS, type SessionFlags } from "../frame/flags.ts";

const STAYS_OPEN =
  "The data stays open: any client that can connect can still read, change and delete znodes with an open ACL. " +
  "Restrict subtrees with `menagerie rule`, and require certificates as `menagerie init` does.";

const initAdmin = defineCommand<SessionFlags>({
  name: "init-admin",
  group: "security",
  summary: "create the first administrator, who may back up and restore",
  details:
    "The user gets all permissions on /. Other clients lose only the permission to change the ACL of /. " +
    "The command fails if an administrator already exists. The password is read from the terminal, or " +
    `from the first line of standard input. ${STAYS_OPEN}`,
  args: [{ syntax: "<user>", description: "the name of a digest user" }],
  flags: [...SERVER_FLAGS, JSON_FLAG],
  examples: ["menagerie init-admin root", "menagerie init-admin root --server zk1:2181"],
  run: async (invocation) =>
    (await import("../commands/security/init-admin.ts")).initAdminCommand(invocation, STAYS_OPEN),
});

const AT_FLAG: FlagDefinition = {
  syntax: "--at <directory>",
  description: "the directory on the target machine, used in the printed settings",
};

function daysFlag(fallback: string): FlagDefinition {
  return { syntax: "--days <days>", description: `the period of validity (default: ${fallback})` };
}

function certsCommand(name: CertsVerb, own: Omit<CommandDefinition, "name">): CommandDefinition {
  return defineCommand<CertsOptions>({
    ...own,
    name,
    flags: [
      {
        syntax: "--dir <directory>",
        description: "the directory of the CA and the certificates, or that of menagerie init",
        default: "./certs",
        complete: "directory",
      },
      ...(own.flags ?? []),
    ],
    run: async ({ args, flags, variables, output }) => {
      const { certs } = await import("../commands/security/certs/certs.ts");
      return certs(name, args, flags, output, Date.now(), variables);
    },
  });
}

const certs = defineCommand({
  name: "certs",
  group: "security",
  summary: "create a CA, and certificates for servers and clients",
  details: [
    "Each certificate has its own directory, which contains these files:",
    "  keystore.pem     the unencrypted private key and its certificate",
    "  truststore.pem   the CA's certificate",
    "  *.p12            both stores as PKCS#12, for Java 8u301 or later, Windows and browsers",
    "  *.jks            both stores as JKS, for any Java version",
    "  password         the password of the PKCS#12 and JKS files, for the passwordPath options",
  ].join("\n"),
  examples: [
    "menagerie certs init",
    "menagerie certs server zk1.example.com 10.0.0.1",
    "menagerie certs client billing",
    "menagerie certs list",
  ],
  subcommands: [
    certsCommand("init", {
      summary: "create the CA that signs all certificates",
      flags: [
        { syntax: "--name <name>", description: 'the name of the CA (default: "ZooKeeper authority")' },
        daysFlag("3650"),
      ],
      examples: ["menagerie certs init --dir ./certs"],
    }),
    certsCommand("server", {
      summary: "create the key and certificate of a server",
      args: [
        { syntax: "<host>", description: "the server's host name" },
        { syntax: "[hosts...]", description: "its other names, which may be wildcards, and its addresses" },
      ],
      flags: [daysFlag("365"), AT_FLAG],
      examples: ["menagerie certs server zk1.example.com 10.0.0.1"],
    }),
    certsCommand("client", {
      summary: "create the key and certificate of a program or a person",
      args: [{ syntax: "<name>", description: "the name that ACLs will use" }],
      flags: [daysFlag("365"), AT_FLAG],
      examples: ["menagerie certs client billing"],
    }),
    certsCommand("renew", {
      summary: "renew certificates",
      details:
        "A certificate is due in the last third of its lifetime, or if it is not valid yet. Keys, passwords and names stay the same. " +
        "Renewing the CA also renews all other certificates.",
      args: [{ syntax: "[names...]", description: "the certificates to renew (default: all that are due)" }],
      flags: [daysFlag("the previous period")],
      examples: ["menagerie certs renew"],
    }),
    certsCommand("revoke", {
      summary: "revoke certificates, and write the revocation list",
      details:
        "The list covers every certificate that a name has ever had, and is valid for as long as the CA. " +
        "To reuse a revoked name, delete its directory and create a new certificate.",
      args: [
        {
          syntax: "[names...]",
          description: "the certificates to revoke; without names, only the list is written",
        },
      ],
      examples: ["menagerie certs revoke billing"],
    }),
    certsCommand("list", {
      summary: "list the certificates, or print the settings for one",
      args: [{ syntax: "[name]", description: "the certificate whose settings to print" }],
      flags: [AT_FLAG, JSON_FLAG],
      examples: ["menagerie certs list", "menagerie certs list billing"],
    }),
  ],
});

const passwd = defineCommand<PasswdOptions>({
  name: "passwd",
  group: "security",
  summary: "set a user's password for SASL",
  details:
    "The password is read from the terminal, or from the first line of standard input. " +
    "The file has one `user:realm:hash` line for each user.",
  args: [
    {
      syntax: "<file>",
      description: "the file that sasl.passwordFile names in zoo.cfg; created if missing",
      complete: "file",
    },
    { syntax: "<user>", description: "the user's name" },
  ],
  flags: [{ syntax: "--delete", description: "remove the user from the file" }],
  examples: ["menagerie passwd conf/passwords alice"],
  async run({ args, flags, output }) {
    const [{ passwd }, { promptNewPassword }] = await Promise.all([
      import("../commands/security/passwd.ts"),
      import("../frame/password-prompt.ts"),
    ]);
    return passwd(
      args[0]!,
      args[1]!,
      flags,
      (text) => promptNewPassword(process.stdin, text, output.err),
      output,
    );
  },
});

/** The commands that manage certificates and users. */
export const SECURITY_COMMANDS = [initAdmin, certs, passwd];
