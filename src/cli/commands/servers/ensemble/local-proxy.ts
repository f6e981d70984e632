import type { Log } from "../../../../base/ports.ts";
import { type RunningProxy, startProxy } from "../../proxy.ts";
import { isFree } from "../free-port.ts";
import { connectStringOf, LocalEnsembleError, type LocalMember } from "./ensemble-directory.ts";

export type LocalProxy = Pick<RunningProxy, "address" | "stop">;

/** The ensemble's own lines already tell what the servers do, and `srvr` shows the rest. */
const SILENT: Log = { debug() {}, info() {}, warn() {}, error() {}, fatal() {} };

/** Importing the command's defaults would make the bundled chunk load, and so run, the main program. */
const LIMITS = { maxConnections: 10_000, maxFrameBytes: 64 * 1024 * 1024, stopTimeout: 1 };

/**
 * Runs a proxy for a local ensemble in this process.
 * @throws LocalEnsembleError if the given port is in use
 */
export async function startLocalProxy(members: readonly LocalMember[], port?: number): Promise<LocalProxy> {
  const isUsable = async (each: number): Promise<boolean> =>
    !members.some(({ clientPort, adminPort }) => each === clientPort || each === adminPort) && isFree(each);
  if (port !== undefined && !(await isUsable(port)))
    throw new LocalEnsembleError(`port ${port} of 127.0.0.1 is in use: choose another --proxy-port`);
  const below = members[0]!.clientPort - 1;
  const listen = `127.0.0.1:${port ?? ((await isUsable(below)) ? below : 0)}`;
  const flags = { ...LIMITS, server: connectStringOf(members), listen };
  return startProxy({ ...flags, logFormat: "text" }, {}, SILENT);
}
