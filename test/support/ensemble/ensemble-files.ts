import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../free-port.ts";

export type ConfiguredRole = "participant" | "observer";

/** Where a member listens. */
export interface MemberPorts {
  readonly client: number;
  readonly quorum: number;
  readonly election: number;
}

export async function freeMemberPorts(): Promise<MemberPorts> {
  return { client: await freePort(), quorum: await freePort(), election: await freePort() };
}

/** A line of the configuration as one member sees it. */
export interface ServerLine extends MemberPorts {
  readonly sid: number;
  readonly role: ConfiguredRole;
  /** Default 127.0.0.1. */
  readonly host?: string | undefined;
}

export function serverAddress(line: Omit<ServerLine, "sid">): string {
  const { quorum, election, role, client, host = "127.0.0.1" } = line;
  return `${host}:${quorum}:${election}:${role};${host}:${client}`;
}

/** `server.N` keys for zoo.cfg. */
export function serverLines(lines: readonly ServerLine[]): Record<string, string> {
  return Object.fromEntries(lines.map((line) => [`server.${line.sid}`, serverAddress(line)]));
}

/** Creates a member's directory with its data directory and myid. Returns the data directory. */
export function prepareMember(directory: string, sid: number): string {
  const dataDir = join(directory, "data");
  mkdirSync(dataDir, { recursive: true });
  writeFileSync(join(dataDir, "myid"), `${sid}\n`);
  return dataDir;
}

/** Writes the members to a separate dynamic configuration file. Returns its name for `dynamicConfigFile`. */
export function writeDynamicFile(directory: string, lines: readonly ServerLine[]): string {
  const file = join(directory, "zoo.cfg.dynamic");
  writeFileSync(
    file,
    Object.entries(serverLines(lines))
      .map(([key, value]) => `${key}=${value}\n`)
      .join(""),
  );
  return file;
}
