import { createPrivateKey, hash, type X509Certificate } from "node:crypto";
import { join } from "node:path";
import { RevocationList } from "../../transport/tls/revocation-status.ts";
import { pemBlocks } from "../../transport/tls/stores/pem.ts";
import {
  CA_FOLDER,
  CertificateFolders,
  certificatesIn,
  type TrustFiles,
} from "../certs/certificate-folders.ts";
import { effectOf, repairedList, revokedSerialNumbers } from "../certs/revocation-list.ts";
import { RolloutStoppedError } from "../rollout/rolling-change.ts";
import type { CaRecord } from "./change-record.ts";
import type { EnsembleFiles, HostFiles } from "./directory/ensemble-files.ts";
import { type Authority, CA_DAYS, folderOf } from "./directory/ensemble-plan.ts";
import type { HostEdit } from "./host-edits.ts";
import { type HostState, isInstalled, latestChange } from "./host-state.ts";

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
  readonly #seen: CaRecord | undefined;

  /** @param seen from the last change that the directory has seen */
  constructor(directory: string, authority: Authority, seen?: CaRecord) {
    this.#seen = seen;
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
      previous === undefined ||
      (this.isRetiring(hosts) && !this.#trusts(host, oldCas)) ||
      (switchesKeys && !installed.some(hasOldKey))
        ? [current]
        : [current, previous];
    const keepsKey =
      !switchesKeys && hasOldKey(host) && !(this.#hasRevokedKey(host) && installed.every(trustsNew));
    const added = (name: string): string[] =>
      files.versionsOf(name, host).map((text) => `${text.trimEnd()}\n`);
    const retired = certificatesIn(added(this.#trust).join("")).find(
      (ca) => this.#isReplaced(ca, hosts) && !includesKey(oldCas, ca),
    );
    if (retired !== undefined)
      throw new RolloutStoppedError(
        `The CA ${retired.subject} is retired. Remove it from ${this.#trust} in the folder files.`,
      );
    const lists = [...trusted.map((each) => this.#nextLists(host, each)), ...added(this.#lists)].join("");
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

  /** Whether a host has CAs, but has never had one in common with this directory. */
  isForeign({ live, change }: HostState): boolean {
    const theirs = [
      ...certificatesIn(live[this.#trust]).map(idOf),
      ...idsIn(change?.cas[this.authority.source]),
    ];
    const ours = [...this.#ownCas().map(idOf), ...idsIn(this.#seen)];
    return theirs.length > 0 && !theirs.some((id) => ours.includes(id));
  }

  /** Whether another copy of the directory has replaced this CA. Its new key exists only there. */
  isOutdated(hosts: readonly HostState[]): boolean {
    const latest = latestChange(hosts)?.cas[this.authority.source].current;
    return (
      latest !== undefined && ![...this.#ownCas().map(idOf), ...(this.#seen?.replaced ?? [])].includes(latest)
    );
  }

  /** Whether some run has begun to retire the previous CA, which cannot be taken back. */
  isRetiring(hosts: readonly HostState[]): boolean {
    return hosts.some((host) => this.#hasRetired(host));
  }

  record(hosts: readonly HostState[]): CaRecord {
    const current = idOf(this.folders.currentCa()!);
    const all = new Set([...this.#records(hosts).flatMap(idsIn), ...this.#ownCas().map(idOf)]);
    return { current, replaced: [...all].filter((id) => id !== current), issued: this.folders.issued() };
  }

  /** What a host has from other CAs. A replaced CA is no edit, because it must not be kept. */
  editsOf(host: HostState, files: EnsembleFiles, hosts: readonly HostState[] = []): HostEdit[] {
    const known = [...this.#ownCas(), ...certificatesIn(files.versionsOf(this.#trust, host).join("\n"))];
    const trusted = certificatesIn(host.live[this.#trust]);
    const replaced = trusted.filter((ca) => this.#isReplaced(ca, hosts));
    const foreign = trusted.filter((ca) => !includesKey([...known, ...replaced], ca));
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
      !isIssuedBy(own, [...this.#ownCas(), ...replaced]) &&
      files.versionsOf(this.#keys, host).length === 0;
    return [
      ...foreign.map((ca) => edit("addition", this.#trust, `${ca}`, `the CA ${ca.subject}`)),
      ...this.#listsOf(host, foreign).map((list) => edit("addition", this.#lists, list, "another CA's list")),
      ...(hasForeignKey
        ? [edit("file", this.#keys, host.live[this.#keys]!, "another CA's certificate")]
        : []),
    ];
  }

  /**
   * Takes over what other copies of the directory have issued and revoked. Neither can be undone, so it needs no choice.
   * Returns a line for each further certificate that a revocation of this directory covers.
   */
  catchUp(hosts: readonly HostState[]): string[] {
    const { folders } = this;
    const [{ lists }, previous] = [folders.trustFiles(), folders.previous()];
    const [known, revoked] = [new Set(folders.issued()), folders.revoked()];
    const onHosts = hosts
      .flatMap((host) => this.#listsOf(host, this.#ownCas()))
      .flatMap((list) => revokedSerialNumbers(repairedList(list)));
    const unknown = [...new Set(this.#records(hosts).flatMap(({ issued }) => issued))].filter(
      (line) => !known.has(line),
    );
    // A revocation that the hosts have yet to get means all certificates of its name.
    const isPending = (serialNumber: string): boolean =>
      revoked.includes(serialNumber) && !onHosts.includes(serialNumber);
    const alsoMeant = unknown
      .map((line) => line.split(" "))
      .flatMap(([name = "", serialNumber]) => (serialNumber ? { name, serialNumber } : []))
      .filter(
        ({ name, serialNumber }) =>
          !onHosts.includes(serialNumber) && folders.serialNumbersOf(name).some(isPending),
      );
    const missing = [...onHosts, ...alsoMeant.map(({ serialNumber }) => serialNumber)].filter(
      (serialNumber) => !revoked.includes(serialNumber),
    );
    if (missing.length > 0 || this.#needsNewLists(lists)) folders.revoke([], missing);
    if (previous?.hasKey === false) this.#adoptLaterLists(hosts, previous);
    for (const host of hosts) this.#adoptRenewals(host, known);
    folders.addIssued(unknown);
    return alsoMeant.map(
      ({ name, serialNumber }) =>
        `Also revoked: ${this.authority.source}/${name} with the serial number ${serialNumber}, which another copy of the directory has issued.`,
    );
  }

  /** Whether signing again would repair a list: a postdated one, a server's copy with several, or a damaged previous one. */
  #needsNewLists(lists: string): boolean {
    const [own, previous] = [listsIn(lists, this.#ownCas()), this.folders.previous()];
    if (previous?.hasKey && listsIn(previous.lists, certificatesIn(previous.certificates)).length === 0)
      return true;
    return (own.length > 1 || own.some(isPostdated)) && this.folders.hasCaKey();
  }

  /** Without the previous CA's key, only a host's list can replace a damaged one, or add another copy's revocations. */
  #adoptLaterLists(hosts: readonly HostState[], { certificates, lists }: TrustFiles): void {
    const versions = certificatesIn(certificates).map((ca) => {
      const [own = ""] = listsIn(lists, [ca]);
      const later = this.#listsNewestFirst(hosts, ca).find((theirs) => own === "" || supersedes(theirs, own));
      return { own, later };
    });
    if (versions.some(({ later }) => later !== undefined))
      this.folders.adoptPreviousLists(versions.map(({ own, later }) => later ?? own).join(""));
  }

  #adoptRenewals(host: HostState, known: ReadonlySet<string>): void {
    const { folders } = this;
    const [name, theirs, ca] = [folderOf(host), this.#certificateOf(host), folders.currentCa()];
    if (ca === undefined) return;
    const renewedCa = certificatesIn(host.live[this.#trust]).find(
      (each) => includesKey([ca], each) && isIssuedBy(each, [ca]) && ageGap(each, ca) > 0,
    );
    if (renewedCa !== undefined) folders.adopt(CA_FOLDER, `${renewedCa}`);
    if (theirs === undefined || !isIssuedBy(theirs, [ca]) || folders.isRevoked(theirs)) return;
    const ours = folders.has(name) ? folders.find(name).certificate : undefined;
    const line = `${name} ${theirs.serialNumber}`;
    const isRecorded = host.change?.cas[this.authority.source].issued.includes(line);
    if (!isRecorded || ours?.raw.equals(theirs.raw) || !hasKeyOf(theirs, host.live[this.#keys]!)) return;
    // A folder that the operator has deleted is to get a new key.
    const gap = ours === undefined ? 0 : ageGap(theirs, ours);
    if (gap > 0 || (gap === 0 && !known.has(line)) || (ours !== undefined && folders.isRevoked(ours)))
      folders.adopt(name, host.live[this.#keys]!);
  }

  /** Records the CA of the hosts' keys as the previous one. The hosts have all that is needed, if its own key is lost. */
  beginReplacement(hosts: readonly HostState[]): void {
    if (this.folders.previous() !== undefined) {
      if (!this.isOutdated(hosts) && !this.isUnknownTo(hosts)) return;
      this.folders.forgetPrevious();
    }
    const latest = latestChange(hosts)?.cas[this.authority.source].current;
    // A host from an old image still has the key of a retired CA.
    const isRetired = (ca: X509Certificate): boolean =>
      this.#isReplaced(ca, hosts) && !hosts.filter(isInstalled).every((host) => this.#trusts(host, [ca]));
    const issuers = hosts
      .flatMap((host) =>
        certificatesIn(host.live[this.#trust]).filter(
          (ca) =>
            idOf(ca) === latest || this.#isReplaced(ca, hosts) || isIssuedBy(this.#certificateOf(host), [ca]),
        ),
      )
      .filter((ca) => !isRetired(ca))
      .filter((ca, at, all) => !includesKey(all.slice(0, at), ca));
    if (issuers.length === 0)
      throw new RolloutStoppedError("No host is installed, so there is no CA to replace.");
    const lists = issuers.map((ca) => this.#listsNewestFirst(hosts, ca)[0] ?? "").join("");
    this.folders.setPrevious({ certificates: issuers.join(""), lists });
  }

  /** A list only grows, so the newest has the most entries. Among equals, the one that is usable longest is first. */
  #listsNewestFirst(hosts: readonly HostState[], ca: X509Certificate): string[] {
    const lists = hosts.flatMap((host) => this.#listsOf(host, [ca]));
    const entries = (list: string): number => revokedSerialNumbers(list).length;
    const usableToMs = (list: string): number => (isPostdated(list) ? 0 : new RevocationList(list).toMs);
    return lists.map(repairedList).sort((a, b) => entries(b) - entries(a) || usableToMs(b) - usableToMs(a));
  }

  /** Issues whatever a replacement still lacks. */
  continueReplacement(): void {
    if (this.folders.previous() !== undefined) this.folders.succeedPrevious(this.authority.subject, CA_DAYS);
  }

  #ownCas(): X509Certificate[] {
    return [this.folders.currentCa() ?? [], certificatesIn(this.folders.previous()?.certificates)].flat();
  }

  #records(hosts: readonly HostState[]): CaRecord[] {
    return [this.#seen, ...hosts.map(({ change }) => change?.cas[this.authority.source])].filter(
      (each) => each !== undefined,
    );
  }

  #isReplaced(ca: X509Certificate, hosts: readonly HostState[]): boolean {
    return this.#records(hosts).some(({ replaced }) => replaced.includes(idOf(ca)));
  }

  #hasRetired(host: HostState): boolean {
    if (this.folders.previous() === undefined) return false;
    const [current, ...previous] = this.#ownCas();
    // Without that last condition, a trust store that is cut off would look the same.
    return (
      this.#trusts(host, [current!]) &&
      !this.#trusts(host, previous) &&
      this.#listsOf(host, previous).length === 0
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

  /** Each copy of the directory signs its own lists, so a host keeps usable ones that have the same effect. */
  #nextLists(host: HostState, { certificates, lists }: TrustFiles): string {
    const isUsable = (list: string): boolean => list === repairedList(list) && !isPostdated(list);
    const theirs = this.#listsOf(host, certificatesIn(certificates)).filter(isUsable).join("");
    const effects = (text: string): string => pemBlocks(text, "X509 CRL").map(effectOf).join();
    return effects(theirs) === effects(lists) ? theirs : lists;
  }

  #listsOf({ live }: HostState, cas: readonly X509Certificate[]): string[] {
    return listsIn(live[this.#lists] ?? "", cas);
  }
}

/** The revocation lists from these CAs, without any whose signed part is damaged. */
function listsIn(text: string, cas: readonly X509Certificate[]): string[] {
  return pemBlocks(text, "X509 CRL").flatMap((pem) => {
    try {
      return cas.some((ca) => new RevocationList(pem).isSignedBy(ca)) ? `${pem.trimEnd()}\n` : [];
    } catch {
      return [];
    }
  });
}

/** A list from a clock that was ahead rejects every certificate. */
function isPostdated(list: string): boolean {
  return new RevocationList(list).fromMs > Date.now();
}

/** Whether a list revokes all that the other does and more, and is valid from now for at least as long. */
function supersedes(list: string, other: string): boolean {
  const [more, fewer] = [revokedSerialNumbers(list), revokedSerialNumbers(repairedList(other))];
  const isLarger = more.length > fewer.length && fewer.every((each) => more.includes(each));
  return isLarger && !isPostdated(list) && new RevocationList(list).toMs >= new RevocationList(other).toMs;
}

function idOf({ publicKey }: X509Certificate): string {
  return hash("sha256", publicKey.export({ type: "spki", format: "der" }));
}

function idsIn(record: CaRecord | undefined): string[] {
  return record === undefined ? [] : [record.current, ...record.replaced];
}

/** Positive if the first was issued later. */
function ageGap(first: X509Certificate, second: X509Certificate): number {
  return Date.parse(first.validFrom) - Date.parse(second.validFrom);
}

function hasKeyOf(certificate: X509Certificate, keyStore: string): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(keyStore));
  } catch {
    return false;
  }
}

function isIssuedBy(certificate: X509Certificate | undefined, cas: readonly X509Certificate[]): boolean {
  return cas.some(({ publicKey }) => certificate?.verify(publicKey));
}

/** A renewed CA has another certificate, but the same key. */
function includesKey(cas: readonly X509Certificate[], { publicKey }: X509Certificate): boolean {
  return cas.some((ca) => ca.publicKey.equals(publicKey));
}
