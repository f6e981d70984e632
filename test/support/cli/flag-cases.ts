// The cases that show the effect of each flag of `menagerie`. test/README.md explains how to write one.

import { expect } from "vitest";
import { type CommandDefinition, flagNames } from "../../../src/cli/frame/definition.ts";
import { ADMIN_FLAGS } from "../../../src/cli/frame/flags.ts";
import { until } from "../until.ts";
import type { FlagWorld } from "./flag-world.ts";

/** Passes if the flag has its effect, and fails if the flag is left out of the command line. */
export type FlagCase = (t: FlagWorld) => Promise<unknown>;

/** The cases of one command, by the flag's long name. */
export interface CommandCases {
  /** A command line that succeeds, from which the cases for `--json` and the connection flags are derived. */
  readonly line?: (t: FlagWorld) => string | Promise<string>;
  readonly needsEnsemble?: boolean;
  /** The command has `ADMIN_FLAGS`, but polls the members as `status` does. */
  readonly pollsAdmin?: boolean;
  /** For a `line` that runs until it is stopped: makes it connect, given its first line of output. */
  readonly whileRunning?: (t: FlagWorld, out: string) => Promise<unknown>;
  readonly [flag: `-${string}`]: FlagCase;
}

/** By the command's name, such as `acl set`. */
export type FlagCases = Readonly<Record<string, CommandCases>>;

/** The long names of a command's flags. */
export function longNamesOf({ flags = [] }: CommandDefinition): string[] {
  return flags.map((flag) => flagNames(flag).at(-1)!);
}

/** The cases that follow from a command's `line`. They watch what its connections carry. */
export function derivedCases(name: string, command: CommandDefinition, own: CommandCases): CommandCases {
  const { line, needsEnsemble, whileRunning } = own;
  if (line === undefined) return {};
  const has = (flag: string): boolean => longNamesOf(command).includes(flag);
  const callsAdmin = !own.pollsAdmin && command.flags?.includes(ADMIN_FLAGS.at(-1)!);

  async function run(t: FlagWorld, flags: string) {
    const full = (await line!(t)).replace(name, `${name} ${flags}`);
    if (whileRunning === undefined) return t.run(full);
    const running = t.start(full);
    await whileRunning(t, (await running.printed(/.*\n/))[0]);
    return running.stop();
  }

  /** Resolves with all connections that the command has made to the server and its AdminServer. */
  async function connectionsWith(t: FlagWorld, flags: string) {
    if (needsEnsemble) await t.useEnsemble();
    const server = has("--server") ? `--server ${await t.relay(t.server.clientPort)}` : "";
    let admin = "";
    if (callsAdmin) admin = `--admin ${await t.relay(t.server.adminPort)}`;
    // The other commands only poll the AdminServers, and their TLS flags are for the client ports.
    else if (has("--admin"))
      admin = `--admin ${flags.includes("--auth") ? `http://${await t.relay(t.server.adminPort)}` : "none"}`;
    await run(t, `${server} ${admin} ${flags}`);
    expect(t.connections.length).toBeGreaterThan(0);
    // A command that polls may have begun one more handshake before it ended.
    await until(
      "the handshakes have ended",
      () => t.connections.every(({ bytes, isClosed }) => bytes.length > 0 || isClosed),
      30_000,
    );
    return t.connections;
  }

  const reaches = (flag: string, port: "clientPort" | "adminPort") => async (t: FlagWorld) => {
    if (needsEnsemble) await t.useEnsemble();
    const address = await t.relay(t.server[port]);
    await run(t, `${flag} ${port === "adminPort" ? `http://${address}` : address}`);
    expect(t.connections.length).toBeGreaterThan(0);
  };

  return {
    ...connectionCases(connectionsWith),
    "--server": reaches("--server", "clientPort"),
    "--admin": reaches("--admin", "adminPort"),
    async "--json"(t) {
      if (needsEnsemble) await t.useEnsemble();
      const { out } = await run(t, "--json");
      const values = out.trimEnd().split("\n");
      for (const value of values) expect(JSON.parse(value).constructor).toBe(Object);
      expect(out).not.toContain('"error":"');
    },
  };
}

/** @param prefix begins the names of the flags, such as `--to-` */
export function connectionCases(
  connectionsWith: (t: FlagWorld, flags: string) => Promise<FlagWorld["connections"]>,
  prefix = "--",
): CommandCases {
  const everyConnection = (flags: (t: FlagWorld) => string, expected: object) => async (t: FlagWorld) => {
    for (const connection of await connectionsWith(t, flags(t).replaceAll(/(?<=^| )--/g, prefix)))
      expect(connection).toMatchObject(expected);
  };
  const logsIn = (flags: (t: FlagWorld) => string) => async (t: FlagWorld) => {
    const sent = (await connectionsWith(t, prefix + flags(t))).map(({ bytes }) => bytes.toString()).join();
    expect([LOGIN, btoa(LOGIN)].some((text) => sent.includes(text))).toBe(true);
  };
  const identified = { isTrusted: true, clientName: "ann" };
  return {
    [`${prefix}tls`]: (t: FlagWorld) => everyConnection(() => "--tls", { isTls: true })(t.trustingTestCa()),
    [`${prefix}ca`]: everyConnection(({ pem }) => `--ca ${pem.ca}`, { isTrusted: true }),
    [`${prefix}cert`]: everyConnection(({ pem }) => `--ca ${pem.ca} --cert ${pem.keyStore}`, identified),
    [`${prefix}key`]: everyConnection(
      ({ pem }) => `--ca ${pem.ca} --cert ${pem.cert} --key ${pem.keyStore}`,
      identified,
    ),
    [`${prefix}client-configuration`]: everyConnection(
      ({ pem }) => `--client-configuration ${pem.properties}`,
      { isTls: true },
    ),
    [`${prefix}auth`]: logsIn(() => `auth ${LOGIN}`),
    [`${prefix}auth-file`]: logsIn((t) => `auth-file ${t.file("login", `${LOGIN}\n`)}`),
  };
}

const LOGIN = "ann:s3cr3t";
