import type { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { RevocationList } from "../../transport/tls/revocation-status.ts";
import { pemBlocks } from "../../transport/tls/stores/pem.ts";
import { CertificateFolders, certificatesIn } from "../certs/certificate-folders.ts";
import { revokedSerialNumbers } from "../certs/revocation-list.ts";
import { RolloutStoppedError } from "../rollout/rolling-change.ts";
import type { EnsembleFiles, HostFiles } from "./directory/ensemble-files.ts";
import { type Authority, CA_DAYS, folderOf } from "./directory/ensemble-plan.ts";
import type { HostEdit } from "./host-edits.ts";
import { type HostState, isInstalled } from "./host-state.ts";

/**
 * The files of one CA on the hosts. Each step of a change follows from what the hosts have, so that any two members
 * accept each other at all times: first all trust a new CA, then all get its keys, and then all drop the old CA.
 */
export class HostCertificates {
  readonly authority: Authority;
  readonly folders: CertificateFolders;
  readonly #keys: string;
  readonly #trust: string;
  readonly #lists: string;

  constructor(directory: string, authority: Authority) {
    this.authority = authority;
    this.folders = new CertificateFolders(join(directory, authority.source), Date.now());
    this.#keys = `${authority.folder}/keystore.pem`;
    this.#trust = `${authority.folder}/truststore.pem`;
    this.#lists = `${authority.folder}/crl.pem`;
  }

  /**
   * The files that a host can take next.
   * @param mayRetire whether a replacement may go beyond trusting both CAs
   */
  next(host: HostState, hosts: readonly HostState[], files: EnsembleFiles, mayRetire: boolean): HostFiles {
    const [current, previous] = [this.folders.trustFiles(), this.folders.previous()];
    const [newCa, oldCas] = [certificatesIn(current.certificates), certificatesIn(previous?.certificates)];
    const installed = hosts.filter(isInstalled);
    const hasOldKey = (each: HostState): boolean => isIssuedBy(this.#certificateOf(each), oldCas);
    const trustsNew = (each: HostState): boolean =>
      this.#trusts(each, newCa) && this.#listsOf(each, newCa).length > 0;
    const switchesKeys = mayRetire && installed.every(trustsNew);
    const trusted =
      previous === undefined || (switchesKeys && !installed.some(hasOldKey))
        ? [current]
        : [current, previous];
    const keepsKey =
      !switchesKeys && hasOldKey(host) && !(this.#hasRevokedKey(host) && installed.every(trustsNew));
    const added = (name: string): string[] =>
      files.versionsOf(name, host).map((text) => `${text.trimEnd()}\n`);
    const lists = [...trusted.map((each) => each.lists), ...added(this.#lists)].join("");
    // A list that revokes a member's key would cut that member off before it has its new key.
    const delaysLists = previous === undefined && installed.some((each) => this.#hasRevokedKey(each));
    const ownKey = files.versionsOf(this.#keys, host).at(-1);
    if (ownKey === undefined && this.folders.isRevoked(this.folders.find(folderOf(host)).certificate))
      throw new RolloutStoppedError(
        `The certificate of ${host.name} is revoked. Remove that member, or delete ${join(this.folders.directory, folderOf(host))} to get a new key.`,
      );
    return {
      [this.#trust]: [...trusted.map((each) => each.certificates), ...added(this.#trust)].join(""),
      [this.#lists]: (delaysLists && host.live[this.#lists]) || lists,
      [this.#keys]:
        ownKey ??
        (keepsKey ? host.live[this.#keys]! : this.folders.serverFiles(folderOf(host))["keystore.pem"]!),
    };
  }

  /** Whether the hosts have certificates, but none of them knows the CA of this directory. */
  isUnknownTo(hosts: readonly HostState[]): boolean {
    const equipped = hosts.filter(({ live }) => certificatesIn(live[this.#trust]).length > 0);
    return equipped.length > 0 && !equipped.some((host) => this.#trusts(host, this.#ownCas()));
  }

  /** What a host has from other CAs. */
  editsOf(host: HostState, files: EnsembleFiles): HostEdit[] {
    const known = [...this.#ownCas(), ...certificatesIn(files.versionsOf(this.#trust, host).join("\n"))];
    const foreign = certificatesIn(host.live[this.#trust]).filter((ca) => !includesKey(known, ca));
    const edit = (kind: HostEdit["kind"], name: string, value: string, what: string): HostEdit => ({
      host,
      kind,
      name,
      value,
      description: `${what} in ${name}`,
    });
    const own = this.#certificateOf(host);
    const hasForeignKey =
      own !== undefined &&
      !isIssuedBy(own, this.#ownCas()) &&
      files.versionsOf(this.#keys, host).length === 0;
    return [
      ...foreign.map((ca) => edit("addition", this.#trust, `${ca}`, `the CA ${ca.subject}`)),
      ...this.#listsOf(host, foreign).map((list) => edit("addition", this.#lists, list, "another CA's list")),
      ...(hasForeignKey
        ? [edit("file", this.#keys, host.live[this.#keys]!, "another CA's certificate")]
        : []),
    ];
  }

  /** Takes over revocations that only the hosts know, as after the directory was restored from an old copy. */
  keepRevocations(hosts: readonly HostState[]): void {
    const known = revokedSerialNumbers(this.folders.trustFiles().lists);
    const missing = hosts
      .flatMap((host) => this.#listsOf(host, this.#ownCas()))
      .flatMap(revokedSerialNumbers)
      .filter((serialNumber) => !known.includes(serialNumber));
    if (missing.length > 0) this.folders.revoke([], missing);
  }

  /** Records the CA of the hosts' keys as the previous one. The hosts have all that is needed, if its own key is lost. */
  beginReplacement(hosts: readonly HostState[]): void {
    if (this.folders.previous() !== undefined) return;
    const issuers = hosts
      .flatMap((host) =>
        certificatesIn(host.live[this.#trust]).filter((ca) => isIssuedBy(this.#certificateOf(host), [ca])),
      )
      .filter((ca, at, all) => !includesKey(all.slice(0, at), ca));
    if (issuers.length === 0)
      throw new RolloutStoppedError("No host is installed, so there is no CA to replace.");
    // A list only grows, so the longest is the latest.
    const listOf = (ca: X509Certificate): string =>
      hosts.flatMap((host) => this.#listsOf(host, [ca])).sort((a, b) => b.length - a.length)[0] ?? "";
    this.folders.setPrevious({ certificates: issuers.join(""), lists: issuers.map(listOf).join("") });
  }

  /** Issues whatever a replacement still lacks. */
  continueReplacement(): void {
    if (this.folders.previous() !== undefined) this.folders.succeedPrevious(this.authority.subject, CA_DAYS);
  }

  #ownCas(): X509Certificate[] {
    return certificatesIn(
      this.folders.trustFiles().certificates + (this.folders.previous()?.certificates ?? ""),
    );
  }

  #certificateOf({ live }: HostState): X509Certificate | undefined {
    return certificatesIn(live[this.#keys])[0];
  }

  #hasRevokedKey(host: HostState): boolean {
    const certificate = this.#certificateOf(host);
    return certificate !== undefined && this.folders.isRevoked(certificate);
  }

  #trusts({ live }: HostState, cas: readonly X509Certificate[]): boolean {
    return certificatesIn(live[this.#trust]).some((ca) => includesKey(cas, ca));
  }

  /** A host's revocation lists from these CAs, without any that are damaged. */
  #listsOf({ live }: HostState, cas: readonly X509Certificate[]): string[] {
    return pemBlocks(live[this.#lists] ?? "", "X509 CRL").flatMap((pem) => {
      try {
        return cas.some((ca) => new RevocationList(pem).isSignedBy(ca)) ? `${pem.trimEnd()}\n` : [];
      } catch {
        return [];
      }
    });
  }
}

function isIssuedBy(certificate: X509Certificate | undefined, cas: readonly X509Certificate[]): boolean {
  return cas.some(({ publicKey }) => certificate?.verify(publicKey));
}

/** A renewed CA has another certificate, but the same key. */
function includesKey(cas: readonly X509Certificate[], { publicKey }: X509Certificate): boolean {
  return cas.some((ca) => ca.publicKey.equals(publicKey));
}
