/** Decides whether the CAs of a directory may be given to the hosts. Its functions throw RolloutStoppedError. */

import { join } from "node:path";
import { shellWords } from "../../base/shell-words.ts";
import { certificateNames } from "../../transport/tls/client-certificate.ts";
import { certificatesIn, startsAfter } from "../certs/certified.ts";
import { RolloutStoppedError } from "../rollout/rolling-change.ts";
import { describeChange } from "./change-record.ts";
import type { Deployment } from "./deployment.ts";
import { ADMIN, CERTIFICATE_DAYS, folderOf } from "./directory/ensemble-plan.ts";
import { issueCertificates } from "./directory/host-folders.ts";
import { type HostState, isInstalled, latestChange, latestWallMs } from "./host-state.ts";

/** The fields that we read in the admin command `connections`. */
interface Connection {
  readonly remote_socket_address: string;
  readonly x509_identity?: string | null;
  readonly x509_issuer?: string | null;
}

export function isChangingOver({ clientCa }: Deployment): boolean {
  return clientCa.folders.previous() !== undefined;
}

/** An ensemble is identified by the CAs that it has had. If all hosts are foreign, they can still be taken over. */
export function requireOneEnsemble({ hosts, certificates }: Deployment): void {
  const foreign = hosts.filter((host) => certificates.every((each) => each.isForeign(host)));
  if (foreign[0] !== undefined && hosts.some((host) => isInstalled(host) && !foreign.includes(host)))
    throw new RolloutStoppedError(
      `${foreign[0].name} belongs to another ensemble. If you named it by mistake, run menagerie member remove ${foreign[0].id}. To reuse it, first delete its data, /etc/zookeeper and /etc/zookeeper.apply.`,
    );
}

/** Why this directory lacks the keys of the hosts' CAs, if it does. */
export function missingCas({ hosts, certificates }: Deployment): string | undefined {
  const latest = latestChange(hosts);
  if (certificates.some((each) => each.isOutdated(hosts)))
    return `The hosts have the CAs of another directory, from ${describeChange(latest!)}. Use a copy of that one. If it is lost, take them over with --replace-cas.`;
  if (latest === undefined && certificates.every((each) => each.isUnknownTo(hosts)))
    return "The hosts were installed from another directory. If that one is lost, take them over with --replace-cas.";
  return undefined;
}

/** Gives the directory the certificates and revocations that it lacks. */
export function prepareCertificates(
  { plan, hosts, certificates, clientCa }: Deployment,
  print: (line: string) => void,
): void {
  for (const each of certificates) for (const line of each.catchUp(hosts)) print(line);
  const { folders } = clientCa;
  if (!folders.has(ADMIN)) folders.make(ADMIN, "client", [], CERTIFICATE_DAYS);
  const { certificate } = folders.find(ADMIN);
  if (folders.register.isRevoked(certificate))
    throw new RolloutStoppedError(
      `The administrator's certificate is revoked. Delete ${join(folders.directory, ADMIN)} to get a new key.`,
    );
  if (Date.parse(certificate.validTo) < Date.now())
    throw new RolloutStoppedError(
      `The administrator's certificate in this directory has expired. First run: menagerie certs renew --dir ${shellWords(plan.directory)}`,
    );
  for (const host of hosts) issueCertificates(plan.directory, host);
  const nowMs = latestWallMs(hosts);
  for (const { folders } of certificates)
    for (const name of [ADMIN, ...hosts.map(folderOf)].filter((each) => folders.has(each))) {
      const { certificate } = folders.find(name);
      if (startsAfter(certificate, nowMs))
        throw new RolloutStoppedError(
          `The certificate in ${join(folders.directory, name)} is not valid before ${certificate.validFrom}. Check this machine's clock, and then run: menagerie certs renew --dir ${shellWords(plan.directory)}`,
        );
    }
}

/** The lines of the plan that name the clients which are connected with a certificate of the previous CA. */
export async function clientsOfPreviousCa(deployment: Deployment): Promise<string[]> {
  const previous = certificatesIn(deployment.clientCa.folders.previous()?.certificates);
  const issuers = previous.map((ca) => certificateNames(ca).subject);
  const lines = new Set<string>();
  for (const host of deployment.hosts.filter(isInstalled)) {
    try {
      for (const {
        x509_issuer: issuer,
        x509_identity: name,
        remote_socket_address: address,
      } of await connectionsOf(deployment, host)) {
        if (issuers.includes(issuer ?? ""))
          lines.add(
            `${name} at ${address.replace(/^\/|:\d+$/g, "")} still uses it, and will be disconnected.`,
          );
      }
    } catch (error) {
      lines.add(`Warning: ${host.name} cannot name its clients: ${(error as Error).message}`);
    }
  }
  return lines.size > 0 ? [...lines].sort() : ["No connected client uses it."];
}

async function connectionsOf(deployment: Deployment, host: HostState): Promise<Connection[]> {
  const reply = JSON.parse(await deployment.adminCommand(host, "connections"));
  if (reply.error) throw new Error(reply.error);
  return [...reply.connections, ...reply.secure_connections].filter((each: Connection) => each.x509_identity);
}
