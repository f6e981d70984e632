import { BackupRejectedError, isRejection } from "../../../backup/backup-rejected-error.ts";
import { adminAccessOf, releasedDefaultAdmin } from "../../frame/admin-access.ts";
import type { BackupContext } from "./backup-context.ts";
import { RemoteServer } from "./remote-server.ts";

/** Returns the first server of `--admin` that serves and admits us, but a damaged one last. @throws BackupRejectedError */
export async function findServer(context: BackupContext): Promise<RemoteServer> {
  let damagedServer: RemoteServer | undefined;
  try {
    return await firstThatWorks(context, async (server) => {
      const { damage } = await server.checkpoint();
      if (damage === undefined) return server;
      damagedServer ??= server;
      const problem = `${server.name} is damaged: ${damage}`;
      context.warn(problem);
      throw new BackupRejectedError("unreachable", problem);
    });
  } catch (error) {
    if (damagedServer === undefined || !isRejection(error, "unreachable")) throw error;
    return damagedServer;
  }
}

/** Returns the leader of the servers of `--admin`, or the standalone server. @throws BackupRejectedError */
export function findLeader(context: BackupContext): Promise<RemoteServer> {
  return firstThatWorks(context, (server) => server.leader());
}

async function firstThatWorks(
  context: BackupContext,
  choose: (server: RemoteServer) => Promise<RemoteServer>,
): Promise<RemoteServer> {
  const { flags, variables = {} } = context;
  const admin = flags.admin ?? (await releasedDefaultAdmin(flags, variables));
  const { urls, identity } = await adminAccessOf({ ...flags, admin }, variables);
  const problems: string[] = [];
  for (const url of urls) {
    try {
      return await choose(new RemoteServer(url, identity));
    } catch (error) {
      if (!isRejection(error, "unreachable")) throw error;
      problems.push(error.message);
    }
  }
  throw new BackupRejectedError("unreachable", problems.join("\n"));
}
