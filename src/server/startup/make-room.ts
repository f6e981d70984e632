import type { Config } from "../../config/config.ts";
import { openDataDirectory } from "../../storage/directory/data-directory.ts";
import { isOutOfSpace } from "../../storage/disk-errors.ts";
import { directoryOptionsOf } from "../disk/open-storage.ts";
import { purgeNow, purges } from "../disk/purge-schedule.ts";
import type { HostPorts } from "../host-ports.ts";
import { ServerFailure } from "./exit-code.ts";
import { startFailure } from "./start-failure.ts";

/**
 * Runs a step of the start that opens the data directory. If it fails for lack of space, the purge that the server
 * would run after its start is run now, and the step is repeated. Nothing is deleted that this purge would keep.
 */
export async function withRoom<T>(config: Config, ports: HostPorts, step: () => Promise<T>): Promise<T> {
  for (let hasPurged = false; ; hasPurged = true) {
    try {
      return await step();
    } catch (error) {
      if (!isOutOfSpace(error)) throw error;
      if (!hasPurged && (await purgeFullDisk(config, ports))) continue;
      const { exitCode, message } = startFailure(error, config);
      throw new ServerFailure(exitCode, `${message.replace(/\.$/, "")}. ${adviceFor(config)}`, error);
    }
  }
}

async function purgeFullDisk(config: Config, ports: HostPorts): Promise<boolean> {
  if (!purges(config.storage)) return false;
  ports.log.warn({}, "the disk is full: purging old snapshots and logs before the start");
  const directory = await openDataDirectory({
    ...directoryOptionsOf(config, ports.disk),
    isLockOptional: true,
  });
  return purgeNow(config.storage, ports, directory).finally(() => directory.release());
}

function adviceFor({ storage }: Config): string {
  if (!purges(storage))
    return "To delete old snapshots and logs, set autopurge.purgeInterval=1, or run menagerie purge (zkCleanup.sh) -n 3";
  const limits = storage.historyKeep === null ? "" : " or history.keep";
  return `The purge has not made enough room: add space, or lower autopurge.snapRetainCount${limits}`;
}
