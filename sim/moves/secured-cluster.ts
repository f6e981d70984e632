import { Buffer } from "node:buffer";
import type { SaslOptions } from "../../src/client/options.ts";
import { patched } from "../bugs/of-moves.ts";
import { ScriptedCluster } from "../damage/scripted-cluster.ts";
import { VirtualLink } from "../virtual/virtual-link.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";

const JAAS_FILE = "/conf/jaas.conf";
/** The timing of `conf/zoo_sample.cfg`, and SASL for clients. */
const SETTINGS = [
  "tickTime=2000",
  "leaderChange.detectionTime=1200",
  "localSessionsEnabled=false",
  "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
  `java.security.auth.login.config=${JAAS_FILE}`,
];

export const APP: SaslOptions = { mechanism: "DIGEST-MD5", username: "app", password: "app-s3cr3t" };
export const OTHER: SaslOptions = { ...APP, username: "other" };

/** Kills the member if it runs, and starts it with these users. */
export function restartWithUsers(member: VirtualMember, users: readonly SaslOptions[]): void {
  const options = users.map(({ username, password }) => `user_${username}="${password}"`).join(" ");
  member.kill();
  member.disk.put(
    JAAS_FILE,
    Buffer.from(`Server { org.apache.zookeeper.server.auth.DigestLoginModule required ${options}; };`),
  );
  member.start();
}

/** Runs a script on serving members that know both users. The checkers are off, because they cannot see through a relay. */
export function onSecuredCluster<T>(
  seed: number,
  voters: number,
  script: (cluster: ScriptedCluster) => Promise<T>,
): Promise<T> {
  // A simulated close loses the last bytes half of the time, which would fail half of the proxy's health checks.
  const restore = patched(VirtualLink.prototype, { destroy: VirtualLink.prototype.close });
  return ScriptedCluster.run(
    { seed, voters, checkers: [], restartsMembers: false, settings: SETTINGS },
    async (cluster) => {
      for (const member of cluster.members) restartWithUsers(member, [APP, OTHER]);
      await cluster.advanceUntil(30_000, () => cluster.members.every(({ peer }) => peer?.isServing));
      const result = await script(cluster);
      if (cluster.world.violation !== undefined) throw new Error(cluster.world.violation.message);
      return result;
    },
  ).finally(restore);
}
