// Steps that several named drills share.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { digestAcl, OPEN_ACL } from "../../src/client/index.ts";
import { logNames, snapshotNames } from "../../src/storage/directory/file-names.ts";
import type { SessionGroup } from "./load/session-group.ts";
import type { Operator } from "./operator.ts";
import type { DrillServer } from "./site/drill-server.ts";
import { within } from "./site/service.ts";

export const LOGIN = "root:s3cr3t";

/** Longer than a server takes to note its last commit on disk. */
export const COMMIT_RECORDED_MS = 1200;

/** For a step without which the drill would show nothing. */
export function must(isDone: unknown, what: string): void {
  if (!isDone) throw new Error(`${what} failed`);
}

/** Gives {@link LOGIN} all permissions on the root, which the privileged commands require. */
export async function createAdministrator(op: Operator): Promise<void> {
  const [user, password] = LOGIN.split(":") as [string, string];
  must(
    await op.attempt((client) => client.setAcl("/", [...OPEN_ACL, ...digestAcl(user, password)])),
    "setAcl",
  );
}

/** The options with which `menagerie` reaches the ensemble as the administrator. */
export const accessTo = (op: Operator): string[] => [
  "--server",
  op.members.map(({ address }) => address).join(),
  "--auth",
  LOGIN,
];

export const configFiles = (op: Operator, ...ids: number[]): string[] =>
  op.servers(...ids).map(({ configFile }) => configFile);

export const newestLog = ({ files }: DrillServer): string =>
  join(files, logNames(readdirSync(files)).at(-1)!.name);

export const newestSnapshot = ({ files }: DrillServer): string =>
  join(files, snapshotNames(readdirSync(files))[0]!.name);

/** Flips a bit in the first acknowledged write that a file holds, or in its last. */
export function damage(file: string, which: "first" | "last" = "first"): void {
  const bytes = readFileSync(file);
  const position = which === "first" ? bytes.indexOf("/ack-") : bytes.lastIndexOf("/ack-");
  must(position >= 0, `finding a write in ${file}`);
  bytes[position + 1]! ^= 0x20;
  writeFileSync(file, bytes);
}

/** If server 1 does not start on its damaged files, they are deleted, as Apache's guide advises. */
export async function restartDamaged(op: Operator, harm: (server: DrillServer) => void): Promise<void> {
  await op.write(200);
  if (await op.restart(1, harm)) return;
  op.stepIn("a member");
  await op.restart(1, (server) => server.empty());
}

export function expectConnected(op: Operator, groups: readonly SessionGroup[]): void {
  const disconnected = groups.reduce((sum, group) => sum + group.disconnected, 0);
  op.measure("clients disconnected", disconnected);
  op.expect(disconnected === 0, "no client of a healthy member is disconnected");
}

/** A number from `mntr`, or NaN. */
export async function monitored(server: DrillServer, name: string): Promise<number> {
  return Number(new RegExp(`^zk_${name}\\t(.+)$`, "m").exec(await server.poll("mntr", 10_000))?.[1]);
}

/** Waits for a condition within the operator's deadline. Returns whether it came true. */
export async function eventually(
  op: Operator,
  condition: () => Promise<boolean> | boolean,
): Promise<boolean> {
  return (await within(op.site.settings.deadlineMs, condition)) ?? false;
}

/** Configures servers to find each other through seeds. */
export function useSeeds(servers: readonly DrillServer[], loginFile: string, list?: "keep the list"): void {
  writeFileSync(loginFile, `${LOGIN}\n`);
  for (const server of servers) {
    // The manual gives only the port, which would expose a server on loopback to other machines.
    const client = server.host === "127.0.0.1" ? server.address : server.ports.client;
    if (list === undefined) server.listServers([]);
    server.configure({
      clientPort: undefined,
      clientPortAddress: undefined,
      "member.id": server.myid,
      "member.seeds": servers.map(({ address }) => address).join(),
      "member.address": `${server.host}:${server.ports.quorum}:${server.ports.election};${client}`,
      "member.authFile": loginFile,
    });
  }
}

/** Starts a new ensemble: from seeds on Menagerie, and from a list on Apache. The drill starts stopped, with reconfig. */
export async function bootstrapFromSeeds(op: Operator): Promise<void> {
  if (!op.isApache) {
    useSeeds(op.members, join(op.site.settings.directory, "login"));
    writeFileSync(join(op.server(1).dataDir, "initialize"), "");
  }
  for (const server of op.members) server.launch();
  // A joining server can be a follower before it has a vote, so its mode proves nothing.
  const allVote = async (): Promise<boolean> =>
    (await Promise.all(op.members.map((server) => server.poll("conf")))).every(
      (conf) => conf.match(/:participant\b/g)?.length === op.members.length,
    );
  must(await within(120_000, allVote), "the bootstrap");
  await op.startClients();
}

/** Makes all members continue with the data of one, while all are stopped. */
export async function keepHistoryOf(op: Operator, id: number, ...options: string[]): Promise<void> {
  if (op.isApache) {
    for (const other of op.members) if (other.id !== id) other.replaceFiles(op.server(id).files);
  } else await op.programs.mustRun("recover", ...configFiles(op), "--keep", String(id), "--yes", ...options);
}

/**
 * Leaves server 1 with writes that the others lack: server 2 was off when they were made, and server 3 has a copy of its files.
 * Servers 2 and 3 then serve without them, and server 1 is stopped.
 */
export async function serveWithoutAcknowledgedWrites(op: Operator): Promise<void> {
  await op.stop(2);
  must(await op.write(), "writing without server 2");
  await op.pauseLoad();
  await op.wait(COMMIT_RECORDED_MS);
  await op.kill();
  op.server(3).replaceFiles(op.server(2).files);
  must(await op.start(2, 3), "starting the outdated majority");
}
