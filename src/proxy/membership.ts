import { isLoopback } from "../base/hosts.ts";
import type { Log } from "../base/ports.ts";
import type { Client } from "../client/client.ts";
import { connectLazily } from "../client/connect.ts";
import { formatAddress, type ServerAddress } from "../client/connect-string.ts";
import type { EnsembleConfig } from "../client/ensemble-config.ts";
import type { ConnectOptions } from "../client/options.ts";
import { ConfirmedMembers } from "./confirmed-members.ts";

/**
 * Returns the client addresses of all members, or none if the configuration cannot replace the given servers: it lacks
 * the address of a member, or has the loopback address of another machine. {@link ConfirmedMembers} checks the rest.
 */
export function memberAddresses(
  { members }: Pick<EnsembleConfig, "members">,
  provided: readonly ServerAddress[],
  usesTls: boolean,
): ServerAddress[] {
  const isLocal = provided.some(({ host }) => isLoopback(host));
  const addresses = members
    .flatMap((member) => (usesTls ? member.secureClientAddress : undefined) ?? member.clientAddress ?? [])
    .filter(({ host }) => isLocal || !isLoopback(host));
  return addresses.length === members.length ? addresses : [];
}

/** Watches `/zookeeper/config` in a session of its own, and reports the confirmed members. Close the result. */
export function followMembership(
  provided: readonly ServerAddress[],
  options: ConnectOptions,
  log: Log,
  changed: (members: readonly ServerAddress[]) => void,
): Client {
  // The proxy logs the state of each server itself.
  const warnings = { debug() {}, info() {}, warn: log.warn.bind(log) };
  // New clients of the proxy use a rebuilt ensemble, so its members must be followed too.
  const client = connectLazily(provided.map(formatAddress).join(), {
    ...options,
    afterRollback: "expire",
    log: warnings,
  });
  const confirmed = new ConfirmedMembers(provided, options, log, (members) => {
    client.updateServerList([...members, ...provided]);
    changed(members);
  });
  let listed = "";
  const adopt = (config: EnsembleConfig): void => {
    const members = memberAddresses(config, provided, options.tls !== undefined);
    const names = members.map(formatAddress).join();
    if (names === listed) return;
    listed = names;
    log.info({ members: names }, "the ensemble's members have been read");
    void confirmed.list(members);
  };
  const refresh = (): void => {
    client
      .config({ watch: refresh })
      .then(adopt)
      .catch(({ message, code }: Error & { code?: string }) =>
        log[client.state === "connected" ? "warn" : "debug"](
          { code },
          `the ensemble's members cannot be read: ${message}`,
        ),
      );
  };
  client.on("state", (state) => {
    if (state === "connected") refresh();
    if (state === "closed") confirmed.close();
    if (state === "authFailed")
      log.warn({}, "the ensemble's members cannot be read: a server requires a login, or has refused it");
  });
  return client;
}
