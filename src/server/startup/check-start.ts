import { openArchive } from "../../backup/open-archive.ts";
import type { Disk, Log } from "../../base/ports.ts";
import type { Config } from "../../config/config.ts";
import { inspectDataDirectory } from "../../storage/directory/data-directory.ts";
import { createNodeDisk } from "../../storage/node-disk.ts";
import { SERVER_ADDRESSES } from "../../transport/sockets/address-cache.ts";
import { checkAdminTls } from "../admin/admin-tls.ts";
import { directoryOptionsOf } from "../disk/open-storage.ts";
import { closeCredentials, openCredentials } from "../ensemble/security/quorum-credentials.ts";
import { loginOf } from "../joining/node-seeds.ts";
import { nodeClock, nodeRng, nodeTimer } from "../node-ports.ts";
import { openMetricsTls } from "../observability/metrics-tls.ts";
import { trustProblems } from "./check-trust.ts";
import { ExitCode, ServerFailure } from "./exit-code.ts";
import { warnOfLoopback } from "./loopback-name.ts";
import { prepareStart } from "./prepare-start.ts";
import { startFailure } from "./start-failure.ts";

/**
 * Throws what {@link startServer} would throw for this configuration, without starting anything. It does not check
 * whether the ports are free, the data is intact, or a missing directory can be created.
 *
 * @param log receives warnings
 * @throws ServerFailure with the code that the server would exit with
 */
export async function checkStart(config: Config, log: Log): Promise<void> {
  const disk = createNodeDisk(log);
  const ports = { disk, clock: nodeClock, timer: nodeTimer, rng: nodeRng, log };
  try {
    await prepareStart(config, ports);
    await checkAdminTls(config, ports);
    closeCredentials(await openCredentials(config, ports));
    (await openMetricsTls(config.metrics, ports))?.close();
    // The server would start, but serve nobody.
    const revocation = (await trustProblems(config, nodeClock.now().wallMs)).find(
      ({ kind }) => kind === "revocation",
    );
    if (revocation !== undefined) throw new ServerFailure(ExitCode.invalidInvocation, revocation.message);
    await checkBackups(config, disk, log);
    await checkJoining(config, disk, log);
    await warnOfLoopback(config, SERVER_ADDRESSES.resolve, log);
    await inspectDataDirectory(directoryOptionsOf(config, disk));
  } catch (error) {
    throw startFailure(error, config);
  }
}

/** A server starts even if its backups cannot work, so these are warnings. */
async function checkBackups({ backup }: Config, disk: Disk, log: Log): Promise<void> {
  const { location, intervalMs } = backup;
  if (location === null) return;
  if (intervalMs === 0) log.warn({}, "backup.interval is 0, so the server takes no backups");
  try {
    const archive = await openArchive({ ...backup, location }, { disk, rng: nodeRng });
    archive.store.close?.();
    for (const warning of archive.passwordWarnings()) log.warn({}, warning);
  } catch (error) {
    log.warn({}, `scheduled backups will fail: ${(error as Error).message}`);
  }
}

/** A member needs its login only when it joins, which can be long after its start. */
async function checkJoining({ joining }: Config, disk: Disk, log: Log): Promise<void> {
  if (joining === undefined) return;
  await loginOf(joining, disk).catch((error: Error) =>
    log.warn({}, `this server could not join: ${error.message}`),
  );
}
