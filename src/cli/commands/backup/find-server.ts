import { isPartial } from "../../../backup/backup-archive.ts";
import { BackupRejectedError, isRejection } from "../../../backup/backup-rejected-error.ts";
import { type Branch, branchesOf, mayBeSame } from "../../../backup/branches.ts";
import type { Checkpoint } from "../../../backup/checkpoint.ts";
import { adminAccessOf, localAdmin } from "../../frame/admin-access.ts";
import type { BackupContext } from "./backup-context.ts";
import { RemoteServer } from "./remote-server.ts";

/**
 * Returns the first server of `--admin` that serves and admits us, and whose log reaches the last backup. Failing that,
 * it returns one with a shorter log, and a damaged one last.
 *
 * @throws BackupRejectedError
 */
export async function findServer(context: BackupContext): Promise<RemoteServer> {
  const servers = await serversOf(context);
  const branches = servers.length > 1 ? branchesOf(await context.archive.catalog()) : [];
  let shortServer: RemoteServer | undefined;
  let damagedServer: RemoteServer | undefined;
  try {
    return await firstThatWorks(servers, async (server) => {
      const now = await server.checkpoint();
      if (now.damage !== undefined) {
        damagedServer ??= server;
        const problem = `${server.name} is damaged: ${now.damage}`;
        context.warn(problem);
        throw new BackupRejectedError("unreachable", problem);
      }
      if (await reachesLastBackup(server, now, branches)) return server;
      shortServer ??= server;
      throw new BackupRejectedError(
        "unreachable",
        `The log of ${server.name} does not reach the last backup`,
      );
    });
  } catch (error) {
    const fallback = shortServer ?? damagedServer;
    if (fallback === undefined || !isRejection(error, "unreachable")) throw error;
    return fallback;
  }
}

/** Whether a server can continue the backups of its ensemble, if there are any. */
async function reachesLastBackup(
  server: RemoteServer,
  now: Checkpoint,
  branches: readonly Branch[],
): Promise<boolean> {
  const own = branches.find((branch) => mayBeSame(branch, now));
  const end = own?.parts.findLast((part) => !isPartial(part))?.to;
  if (end === undefined || end.zxid === now.zxid) return true;
  if (end.zxid > now.zxid) return false;
  try {
    // A server checks the whole range before it sends the first txn.
    for await (const _txn of server.txns(end.zxid, now.zxid)) break;
    return true;
  } catch (error) {
    if (isRejection(error, "log-gone")) return false;
    throw error;
  }
}

/** Returns the leader of the servers of `--admin`, or the standalone server. @throws BackupRejectedError */
export async function findLeader(context: BackupContext): Promise<RemoteServer> {
  return firstThatWorks(await serversOf(context), (server) => server.leader());
}

async function serversOf({ flags, variables = {} }: BackupContext): Promise<RemoteServer[]> {
  const admin = flags.admin ?? (await localAdmin(flags, variables));
  const { urls, identity } = await adminAccessOf({ ...flags, admin }, variables);
  return urls.map((url) => new RemoteServer(url, identity));
}

async function firstThatWorks(
  servers: readonly RemoteServer[],
  choose: (server: RemoteServer) => Promise<RemoteServer>,
): Promise<RemoteServer> {
  const problems: string[] = [];
  for (const server of servers) {
    try {
      return await choose(server);
    } catch (error) {
      if (!isRejection(error, "unreachable")) throw error;
      problems.push(error.message);
    }
  }
  throw new BackupRejectedError("unreachable", problems.join("\n"));
}
