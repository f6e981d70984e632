import type { AdminIdentity } from "../../admin/http/admin-client.ts";
import { BackupRejectedError, isRejection } from "../../backup/backup-rejected-error.ts";
import { decodeText } from "../../base/decode-text.ts";
import type { BackupContext } from "./backup-context.ts";
import { RemoteServer } from "./remote-server.ts";

const DEFAULT_PORT = 8080;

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
  return firstThatWorks(context, async (server) => {
    const leader = await server.leader();
    await leader.checkpoint();
    return leader;
  });
}

async function firstThatWorks(
  context: BackupContext,
  choose: (server: RemoteServer) => Promise<RemoteServer>,
): Promise<RemoteServer> {
  const { admin = "127.0.0.1", ca, cert } = context.flags;
  const urls = admin.split(",").map((address) => commandsUrl(address.trim(), ca || cert ? "https" : "http"));
  const identity = await identityOf(context);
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

function commandsUrl(address: string, scheme: string): URL {
  const withPort = /:\d+(\/|$)/.test(address) ? address : `${address}:${DEFAULT_PORT}`;
  const text = address.includes("://") ? address : `${scheme}://${withPort}`;
  if (/^\d*$/.test(address) || !/^https?:[^@]*$/.test(text) || !URL.canParse(text)) {
    throw new BackupRejectedError(
      "usage",
      "--admin takes addresses such as zk1:8080 or https://zk1:8443, with commas between",
    );
  }
  const url = new URL(text);
  return url.pathname === "/" ? new URL("/commands", url) : url;
}

async function identityOf({ flags, disk }: BackupContext): Promise<AdminIdentity> {
  const { auth, ca, cert, key = cert } = flags;
  if (auth?.includes(":") === false) throw new BackupRejectedError("usage", "--auth takes user:password");
  const pem = async (path: string | undefined) => path && decodeText(await disk.readFile(path));
  const withoutPassword = cert === undefined ? "ip" : "x509";
  const authorization =
    auth === undefined ? withoutPassword : `Basic ${Buffer.from(auth).toString("base64")}`;
  return { authorization, ca: await pem(ca), cert: await pem(cert), key: await pem(key) };
}
