import type { Log } from "../../base/ports.ts";
import { type RunningProxy, startProxy } from "../commands/proxy.ts";
import { isFree } from "../free-port.ts";
import { PROXY_DEFAULTS } from "../proxy-flags.ts";
import { connectStringOf, LocalEnsembleError, type LocalMember } from "./ensemble-directory.ts";

export type LocalProxy = Pick<RunningProxy, "address" | "stop">;

/** The ensemble's own lines already tell what the servers do, and `srvr` shows the rest. */
const SILENT: Log = { debug() {}, info() {}, warn() {}, error() {}, fatal() {} };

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
  const flags = { ...PROXY_DEFAULTS, server: connectStringOf(members), listen, stopTimeout: 1 };
  return startProxy({ ...flags, logFormat: "text" }, {}, SILENT);
}
