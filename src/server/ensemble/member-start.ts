import { invariant } from "../../base/invariant.ts";
import type { Config } from "../../config/config.ts";
import { EpochFiles } from "../../storage/directory/epoch-files.ts";
import { openEpochs } from "../../storage/directory/epoch-rules.ts";
import { standaloneAfter } from "../../storage/directory/safety-record.ts";
import type { AssembledServer } from "../assembled-server.ts";
import type { OpenStorage } from "../disk/open-storage.ts";
import { modulesOf } from "../lazy-modules.ts";
import type { ServerContext } from "../server-context.ts";
import { rejectNonMember } from "../startup/prepare-start.ts";
import { connectMember } from "./member.ts";
import { MembershipKeeper } from "./membership-keeper.ts";
import { SafetyFiles } from "./safety/safety-files.ts";

/**
 * Checks that this server is in the configuration and that its epochs fit its data, and reads its credentials. Returns
 * the function that puts the member together.
 *
 * @throws {@link ServerFailure}, StartRejectedError, ConfigError
 */
export async function prepareMember(
  config: Config,
  ports: ServerContext["ports"],
  { directory, recovered }: OpenStorage,
): Promise<(context: ServerContext) => AssembledServer> {
  const { disk, log } = ports;
  const { membership } = config.ensemble;
  invariant(membership !== null, "a distributed configuration without servers");
  rejectNonMember(config);
  const epochs = await openEpochs(
    new EpochFiles(disk, directory.snapDir),
    directory.snapDir,
    recovered.lastZxid,
  );
  const safetyFiles = new SafetyFiles(disk, directory.snapDir, log, {
    sid: config.files.serverId,
    members: membership,
  });
  const { timing: previousTiming, ...stored } = await safetyFiles.read(epochs);
  const lineage = {
    ...stored,
    standaloneAfter: await standaloneAfter(disk, directory.snapDir, recovered.lastZxid),
  };
  const memberships = new MembershipKeeper(config, disk, log);
  const isStatic = config.ensemble.dynamicConfigFile === null;
  await memberships.update((files) => (isStatic ? files.backUp() : files.settle()));
  const view = { committed: membership, lastSeen: config.ensemble.lastSeenMembership };
  const { hasTls, isPortUnified, sasl } = config.ensemble;
  const secure =
    hasTls || isPortUnified || sasl.isEnabled ? await modulesOf(ports).quorumSecurity() : undefined;
  const security = await secure?.QuorumSecurity.open(config, ports, view);
  return (context) =>
    connectMember(context, { epochs, lineage, previousTiming, safetyFiles, view, memberships, security });
}
