import { createPrivateKey, type X509Certificate } from "node:crypto";
import { join } from "node:path";
import { isKeyEntry, keyIdOf } from "../../transport/tls/key-entry.ts";
import { adoptPreviousLists, forgetPrevious, setPrevious, succeedPrevious } from "../certs/ca-replacement.ts";
import { CertificateFolders, type TrustFiles } from "../certs/certificate-folders.ts";
import { certificatesIn, startsAfter } from "../certs/certified.ts";
import { CA_FOLDER } from "../certs/file-names.ts";
import { listsOf, revokedSerialNumbers, revokesAll, usableToMs } from "../certs/revocation-list.ts";
import { RolloutStoppedError } from "../rollout/rolling-change.ts";
import type { CaRecord } from "./change-record.ts";
import type { EnsembleFiles, HostFiles } from "./directory/ensemble-files.ts";
import { type Authority, CA_DAYS, folderOf } from "./directory/ensemble-plan.ts";
import type { HostEdit } from "./host-edits.ts";
import { type HostState, isInstalled, latestChange, latestWallMs } from "./host-state.ts";
import { mergeRevocations } from "./merge-revocations.ts";

/** How far the replacement of a CA has come. In this order, any two members accept each other at all times. */
type Phase =
  /** No CA is being replaced. */
  | "none"
  /** Some host does not trust the new CA yet, so all keep their old keys. */
  | "adding-trust"
  /** All trust both CAs. They keep their old keys, because applications may still trust only the old CA. */
  | "awaiting-retirement"
  /** The hosts get keys of the new CA, and trust the old one while any of them has its key. */
  | "switching-keys"
  /** No host has an old key, so all stop trusting the old CA. */
  | "removing-trust";

/** The files of one CA on the hosts. Each step follows from what the hosts have, so any run can finish another's. */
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
    const phase = this.#phaseOf(hosts, mayRetire);
    const oldCas = this.#oldCas();
    // Once the retirement has begun, a host that lacks the old CA must not get it back, even in a run that skips hosts.
    const hasRetired = this.isRetiring(hosts) && !this.#trusts(host, oldCas);
    const trusted: TrustFiles[] = [this.folders.trustFiles()];
    if (phase !== "none" && phase !== "removing-trust" && !hasRetired) trusted.push(this.folders.previous()!);
    const added = (name: string): string[] =>
      files.versionsOf(name, host).map((text) => `${text.trimEnd()}\n`);
    const retired = certificatesIn(added(this.#trust).join("")).find(
      (ca) => this.#isReplaced(ca, hosts) && !includesKey(oldCas, ca),
    );
    if (retired !== undefined)
      throw new RolloutStoppedError(
        `The CA ${retired.subject} is retired. Remove it from ${this.#trust} in the folder files.`,
      );
    this.#requireDeliverableList(host);
    const lists = [
      ...trusted.map((each) => this.#bestLists(each, [], host.live[this.#lists])),
      ...added(this.#lists),
    ].join("");
    // A list that revokes a member's key would cut that member off before it has its new key.
    const delaysLists =
      phase === "none" && hosts.some((each) => isInstalled(each) && this.#hasRevokedKey(each));
    const ownKey = files.versionsOf(this.#keys, host).at(-1);
    this.#requireValidKey(host, ownKey);
    return {
      [this.#trust]: [...trusted.map((each) => each.certificates), ...added(this.#trust)].join(""),
      [this.#lists]: (delaysLists && host.live[this.#lists]) || lists,
      [this.#keys]:
        ownKey ??
        (this.#keepsOldKey(host, phase)
          ? host.live[this.#keys]!
          : this.folders.serverFiles(folderOf(host))["keystore.pem"]!),
    };
  }

  /** The lists wait until no member has a revoked key, so a member that kept one would hold back every revocation. */
  #requireValidKey(host: HostState, ownKey: string | undefined): void {
    const { folders } = this;
    const certificate =
      ownKey === undefined ? folders.find(folderOf(host)).certificate : certificatesIn(ownKey)[0];
    if (certificate === undefined || !folders.register.isRevoked(certificate)) return;
    const remedy =
      ownKey === undefined
        ? `delete ${join(folders.directory, folderOf(host))} to get a new key`
        : `replace its ${this.#keys} in the folder files`;
    throw new RolloutStoppedError(
      `The certificate of ${host.name} is revoked. Remove that member, or ${remedy}.`,
    );
  }

  /** A host keeps a list that has an entry which ours lacks. Without the key to sign both, it would miss our revocations. */
  #requireDeliverableList(host: HostState): void {
    if (this.folders.usableCa() !== undefined) return;
    const chosen = this.#bestLists(this.folders.trustFiles(), [], host.live[this.#lists]);
    const serialNumbers = this.folders.register.revoked().filter((each) => !isKeyEntry(each));
    if (chosen !== "" && !revokesAll(chosen, serialNumbers))
      throw new RolloutStoppedError(
        `${host.name} needs a new revocation list. Put the CA's key back in ${join(this.folders.directory, CA_FOLDER)}, and apply again.`,
      );
  }

  #phaseOf(hosts: readonly HostState[], mayRetire: boolean): Phase {
    if (this.folders.previous() === undefined) return "none";
    const installed = hosts.filter(isInstalled);
    const newCa = [this.folders.currentCa()!];
    if (!installed.every((host) => this.#trusts(host, newCa) && this.#listsOf(host, newCa).length > 0))
      return "adding-trust";
    if (!mayRetire) return "awaiting-retirement";
    return installed.some((host) => this.#hasOldKey(host)) ? "switching-keys" : "removing-trust";
  }

  /** A revoked key is replaced as soon as all hosts trust the new CA, because its member is cut off until then. */
  #keepsOldKey(host: HostState, phase: Phase): boolean {
    if (!this.#hasOldKey(host)) return false;
    return phase === "adding-trust" || (phase === "awaiting-retirement" && !this.#hasRevokedKey(host));
  }

  /** Whether the hosts have certificates, but none of them knows the CA of this directory. */
  isUnknownTo(hosts: readonly HostState[]): boolean {
    const equipped = hosts.filter(({ live }) => certificatesIn(live[this.#trust]).length > 0);
    return equipped.length > 0 && !equipped.some((host) => this.#trusts(host, this.#ownCas()));
  }

  /** Whether a host has CAs, but has never had one in common with this directory. */
  isForeign({ live, change }: HostState): boolean {
    const theirs = [
      ...certificatesIn(live[this.#trust]).map(keyIdOf),
      ...idsIn(change?.cas[this.authority.source]),
    ];
    const ours = [...this.#ownCas().map(keyIdOf), ...idsIn(this.#seen)];
    return theirs.length > 0 && !theirs.some((id) => ours.includes(id));
  }

  /** Whether another copy of the directory has replaced this CA. Its new key exists only there. */
  isOutdated(hosts: readonly HostState[]): boolean {
    const latest = latestChange(hosts)?.cas[this.authority.source].current;
    return (
      latest !== undefined &&
      ![...this.#ownCas().map(keyIdOf), ...(this.#seen?.replaced ?? [])].includes(latest)
    );
  }

  /** Whether some run has begun to retire the previous CA, which cannot be taken back. */
  isRetiring(hosts: readonly HostState[]): boolean {
    return hosts.some((host) => this.#hasRetired(host));
  }

  record(hosts: readonly HostState[]): CaRecord {
    const current = keyIdOf(this.folders.currentCa()!);
    const all = new Set([...this.#records(hosts).flatMap(idsIn), ...this.#ownCas().map(keyIdOf)]);
    const replaced = [...all].filter((id) => id !== current);
    const { register } = this.folders;
    return { current, replaced, issued: register.issued(), revoked: register.revoked() };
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
   * Returns the lines of {@link mergeRevocations}.
   */
  catchUp(hosts: readonly HostState[]): string[] {
    const { folders } = this;
    const known = new Set(folders.register.issued());
    const issued = this.#records(hosts).flatMap((record) => record.issued);
    const revoked = hosts.flatMap((host) => [
      ...(host.change?.cas[this.authority.source].revoked ?? []),
      ...this.#listsOf(host, this.#ownCas()).flatMap(revokedSerialNumbers),
    ]);
    // The revocations come first, so that a new CA certifies nobody whom another copy has revoked.
    const lines = mergeRevocations(folders, issued, revoked);
    this.continueReplacement();
    folders.signLists();
    const previous = folders.previous();
    if (previous?.hasKey === false) adoptPreviousLists(folders, this.#bestLists(previous, hosts));
    for (const host of hosts) this.#adoptRenewals(host, known);
    return lines;
  }

  /** Takes over a host's certificates if another copy has renewed or replaced them, so that this one does not undo that. */
  #adoptRenewals(host: HostState, known: ReadonlySet<string>): void {
    const { folders } = this;
    const name = folderOf(host);
    const theirs = this.#certificateOf(host);
    const ca = folders.currentCa();
    if (ca === undefined) return;
    const nowMs = latestWallMs([host]);
    const renewedCa = certificatesIn(host.live[this.#trust]).find(
      (each) => includesKey([ca], each) && isIssuedBy(each, [ca]) && ageGap(each, ca, nowMs) > 0,
    );
    if (renewedCa !== undefined) folders.adopt(CA_FOLDER, `${renewedCa}`);
    if (theirs === undefined || !isIssuedBy(theirs, this.#ownCas()) || folders.register.isRevoked(theirs))
      return;
    const ours = folders.has(name) ? folders.find(name).certificate : undefined;
    const line = `${name} ${theirs.serialNumber}`;
    const isRecorded = host.change?.cas[this.authority.source].issued.includes(line);
    if (!isRecorded || ours?.raw.equals(theirs.raw) || !hasKeyOf(theirs, host.live[this.#keys]!)) return;
    // If this copy knows the host's certificate but lacks its folder, the operator has deleted that to get a new key.
    const gap = ours === undefined ? 0 : ageGap(theirs, ours, nowMs);
    const isNewer = isIssuedBy(theirs, [ca]) && (gap > 0 || (gap === 0 && !known.has(line)));
    if (!isNewer && (ours === undefined || !folders.register.isRevoked(ours))) return;
    folders.adopt(name, host.live[this.#keys]!);
    this.continueReplacement();
  }

  /** Records the CA of the hosts' keys as the previous one. The hosts have all that is needed, if its own key is lost. */
  beginReplacement(hosts: readonly HostState[]): void {
    if (this.folders.previous() !== undefined) {
      if (!this.isOutdated(hosts) && !this.isUnknownTo(hosts)) return;
      forgetPrevious(this.folders);
    }
    const latest = latestChange(hosts)?.cas[this.authority.source].current;
    // A host from an old image has a key of a retired CA. That CA is left out, or all hosts would trust it again.
    const isRetired = (ca: X509Certificate): boolean =>
      this.#isReplaced(ca, hosts) && !hosts.filter(isInstalled).every((host) => this.#trusts(host, [ca]));
    const issuers = hosts
      .flatMap((host) =>
        certificatesIn(host.live[this.#trust]).filter(
          (ca) =>
            keyIdOf(ca) === latest ||
            this.#isReplaced(ca, hosts) ||
            isIssuedBy(this.#certificateOf(host), [ca]),
        ),
      )
      .filter((ca) => !isRetired(ca))
      .filter((ca, at, all) => !includesKey(all.slice(0, at), ca));
    if (issuers.length === 0)
      throw new RolloutStoppedError("No host is installed, so there is no CA to replace.");
    const certificates = issuers.join("");
    setPrevious(this.folders, { certificates, lists: this.#bestLists({ certificates, lists: "" }, hosts) });
  }

  /**
   * The best list of each CA that the hosts or the directory have. The directory's is as good as any, unless the CA's key
   * is lost. Among equals a host keeps its `own`, because each copy's signature differs.
   */
  #bestLists({ certificates, lists }: TrustFiles, hosts: readonly HostState[], own = ""): string {
    const texts = [...new Set([own, lists, ...hosts.map(({ live }) => live[this.#lists])])];
    const best = (ca: X509Certificate): string =>
      texts
        .flatMap((text) => listsOf(ca, text))
        .reduce((kept, list) => (kept === "" || isBetter(list, kept) ? list : kept), "");
    return certificatesIn(certificates).map(best).join("");
  }

  /** Issues whatever a replacement still lacks. */
  continueReplacement(): void {
    if (this.folders.previous() !== undefined) succeedPrevious(this.folders, this.authority.subject, CA_DAYS);
  }

  #ownCas(): X509Certificate[] {
    return [this.folders.currentCa() ?? [], this.#oldCas()].flat();
  }

  #oldCas(): X509Certificate[] {
    return certificatesIn(this.folders.previous()?.certificates);
  }

  #hasOldKey(host: HostState): boolean {
    return isIssuedBy(this.#certificateOf(host), this.#oldCas());
  }

  #records(hosts: readonly HostState[]): CaRecord[] {
    return [this.#seen, ...hosts.map(({ change }) => change?.cas[this.authority.source])].filter(
      (each) => each !== undefined,
    );
  }

  #isReplaced(ca: X509Certificate, hosts: readonly HostState[]): boolean {
    return this.#records(hosts).some(({ replaced }) => replaced.includes(keyIdOf(ca)));
  }

  #hasRetired(host: HostState): boolean {
    if (this.folders.previous() === undefined) return false;
    const [current, ...previous] = this.#ownCas();
    // A truncated trust store lacks the old CA too. Its list must be gone as well, or damage would retire that CA.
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
    return certificate !== undefined && this.folders.register.isRevoked(certificate);
  }

  #trusts({ live }: HostState, cas: readonly X509Certificate[]): boolean {
    return certificatesIn(live[this.#trust]).some((ca) => includesKey(cas, ca));
  }

  #listsOf({ live }: HostState, cas: readonly X509Certificate[]): string[] {
    return cas.flatMap((ca) => listsOf(ca, live[this.#lists]));
  }
}

/** A list replaces another only if it is valid and loses no revocation, and if it revokes more or lasts longer. */
function isBetter(list: string, other: string): boolean {
  const toMs = usableToMs(list, Date.now());
  if (toMs === 0 || !revokesAll(list, revokedSerialNumbers(other))) return false;
  return !revokesAll(other, revokedSerialNumbers(list)) || toMs > usableToMs(other, Date.now());
}

function idsIn(record: CaRecord | undefined): string[] {
  return record === undefined ? [] : [record.current, ...record.replaced];
}

/** Positive if the first was issued later. A start in the future comes from a wrong clock, and loses to its correction. */
function ageGap(first: X509Certificate, second: X509Certificate, nowMs: number): number {
  return (
    Number(startsAfter(second, nowMs)) - Number(startsAfter(first, nowMs)) ||
    Date.parse(first.validFrom) - Date.parse(second.validFrom)
  );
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
