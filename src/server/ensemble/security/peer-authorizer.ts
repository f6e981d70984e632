import type { Buffer } from "node:buffer";
import type { CertificateNames } from "../../../base/certificate-names.ts";
import type { Timer } from "../../../base/ports.ts";
import { scaleTimeout } from "../../../base/scale-timeout.ts";
import type { EnsembleSettings } from "../../../config/config.ts";
import { isKnown, type QuorumView } from "../../../core/quorum/quorum-view.ts";
import { PacketType } from "../../../core/zab/packets.ts";
import { decodeInitialMessage } from "../../../protocol/election-wire.ts";
import { foreignHello } from "../../../protocol/foreign-hello.ts";
import { startsWithAuthStep } from "../../../protocol/quorum-auth.ts";
import type { SaslAcceptors } from "../../clients/section-login.ts";
import type { HeldLink } from "./held-link.ts";
import { falseClaim, foreignPrincipalRejection, hostsOf, principalRejection } from "./peer-identity.ts";
import type { PrincipalHosts } from "./principal-hosts.ts";
import { acceptLogin } from "./sasl-dialogue.ts";

/** What decides whether a peer is admitted. */
export interface PeerAuthorizerOptions {
  readonly ensemble: Pick<EnsembleSettings, "sasl" | "allowsReconfig">;
  readonly timer: Timer;
  readonly tickMs?: number;
  readonly view: () => QuorumView;
  /** Undefined without `quorum.auth.enableSasl`. */
  readonly acceptors: SaslAcceptors | undefined;
  /** The Kerberos principal with which this server logs in at the others. */
  readonly learnerPrincipal?: string | undefined;
  /** Present with `kerberos.canonicalizeHostNames`. */
  readonly principalHosts?: PrincipalHosts | undefined;
  /** Whether a certificate belongs to one of the hosts. Undefined if host names are not verified. */
  readonly certifies: ((names: CertificateNames, hosts: readonly string[]) => Promise<boolean>) | undefined;
}

/** The server that a peer says it is, and the user that it has logged in as. */
interface ClaimedIdentity {
  readonly sid: number;
  readonly user: string | undefined;
}

/**
 * How long the election port waits for a login that is optional. A server that does not log in may have nothing to
 * say after its initial message, because it has only dialed back to hear our vote.
 */
const OPTIONAL_LOGIN_MS = 1000;

/** The layout of FOLLOWERINFO and OBSERVERINFO: type, zxid, length of the data, then the server id. */
const DATA_LENGTH_AT = 12;
const SID_AT = 16;
const SID_BYTES = 8;

/**
 * Checks a peer that has dialed this server: first who it is, then whether that identity may be the server that it
 * claims to be (CVE-2018-8012). Until then the state machine sees none of its bytes. A rejection is thrown as an Error.
 */
export class PeerAuthorizer {
  readonly #options: PeerAuthorizerOptions;
  /** Peers whose id has no host in the configuration. Their claims are checked when a reconfig gives it one. */
  readonly #joining = new Map<HeldLink, ClaimedIdentity>();

  constructor(options: PeerAuthorizerOptions) {
    this.#options = options;
  }

  /** On the election port the initial message comes first, then the login (quorum-protocol 1.8). */
  async admitVoter(held: HeldLink): Promise<void> {
    const [{ sid }, length] = await held.peek(decodeInitialMessage);
    const initialMessage = await held.read((bytes) => [bytes.subarray(0, length), length]);
    const user = await this.#authenticate(held, sid);
    await this.#authorize(held, { sid, user });
    held.unread(initialMessage);
  }

  /** On the quorum port and the port for observers the login comes first, then the packet with the server id. */
  async admitLearner(held: HeldLink): Promise<void> {
    // A learner always sends first, whether or not it logs in. Waiting for its first bytes here keeps `#beginsLogin`
    // from taking a slow learner for one that does not log in.
    await held.peek(startsWithAuthStep);
    const user = await this.#authenticate(held, undefined);
    await this.#authorize(held, { sid: await held.peek(learnerSid), user });
  }

  /** The configuration has changed: checks the peers whose ids it now contains. */
  review(reject: (held: HeldLink, reason: string) => void): void {
    for (const [held, claim] of this.#joining) {
      if (held.isClosed || hostsOf(this.#options.view(), claim.sid).length === 0) continue;
      this.#joining.delete(held);
      this.#authorize(held, claim).catch((error: Error) => reject(held, error.message));
    }
  }

  /** Runs the peer's SASL login, and returns its user. Returns undefined if the peer need not log in, and does not. */
  async #authenticate(held: HeldLink, sid: number | undefined): Promise<string | undefined> {
    const { acceptors, ensemble, principalHosts, view } = this.#options;
    if (acceptors === undefined) return undefined;
    if (principalHosts !== undefined) await principalHosts.refresh(hostsOf(view()));
    if (await this.#beginsLogin(held))
      return acceptLogin(held, acceptors.begin(), (user) => this.#rejection(sid, user));
    if (!ensemble.sasl.serverRequires) return undefined;
    throw new Error(
      "it did not log in by SASL, and this server has quorum.auth.serverRequireSasl=true. " +
        "Set quorum.auth.learnerRequireSasl=true there",
    );
  }

  /**
   * Whether the peer's next bytes begin a login. The answer is false if the link closes. It is also false if the login
   * is optional and the peer sends nothing for {@link OPTIONAL_LOGIN_MS}.
   */
  async #beginsLogin(held: HeldLink): Promise<boolean> {
    const { timer, ensemble } = this.#options;
    let hasWaited = false;
    const stopTimer = timer.after(scaleTimeout(OPTIONAL_LOGIN_MS, this.#options.tickMs), () => {
      hasWaited = !ensemble.sasl.serverRequires;
      held.wake();
    });
    const isSilent = (): boolean => held.isClosed || (hasWaited && held.isEmpty);
    return held
      .peek((bytes) => startsWithAuthStep(bytes) ?? (isSilent() ? false : undefined))
      .finally(stopTimer);
  }

  /**
   * Throws unless the peer's Kerberos principal and its certificate fit the server id that it claims. Otherwise anybody
   * with valid credentials could vote and acknowledge txns in the name of another member.
   */
  async #authorize(held: HeldLink, claim: ClaimedIdentity): Promise<void> {
    const { view, ensemble, principalHosts } = this.#options;
    // A reconfig may have added the peer's host since its login.
    if (principalHosts !== undefined) await principalHosts.refresh(hostsOf(view(), claim.sid));
    const rejection = this.#rejection(claim.sid, claim.user);
    if (rejection !== undefined) throw new Error(rejection);
    const hosts = hostsOf(view(), claim.sid);
    const credential = `its certificate ${JSON.stringify(held.link.certificate?.subject)}`;
    if (hosts.length > 0) {
      if (await this.#hasCertificate(held, hosts)) return;
      throw new Error(falseClaim(claim.sid, hosts, credential));
    }
    // There is no host to compare the certificate with: the id is not in the configuration, or its line has only a
    // wildcard address. With reconfig the peer may be about to join, so it is admitted, and `review` checks it later.
    if (ensemble.allowsReconfig) return this.#noteJoining(held, claim);
    // A new server receives all data. Without reconfig, only an identity that could be a member anyway may be one.
    if (isKnown(claim.sid, view()) || (await this.#hasCertificate(held, hostsOf(view())))) return;
    throw new Error(
      `server ${claim.sid} is not in the configuration, and ${credential} is for no host that is. ` +
        "Add its server.N line here first",
    );
  }

  /** Whether the peer's certificate belongs to one of the hosts. True if there is nothing to verify. */
  async #hasCertificate({ link: { certificate } }: HeldLink, hosts: readonly string[]): Promise<boolean> {
    const { certifies } = this.#options;
    return certificate === undefined || certifies === undefined || certifies(certificate, hosts);
  }

  /** Returns why this Kerberos user may not be server `sid`, or undefined if it may. */
  #rejection(sid: number | undefined, user: string | undefined): string | undefined {
    const { ensemble, view, acceptors, learnerPrincipal, principalHosts } = this.#options;
    // A DIGEST-MD5 user is not tied to a host.
    if (user === undefined || acceptors?.mechanism !== "GSSAPI") return undefined;
    const nameOf = (host: string): string => principalHosts?.nameOf(host) ?? host;
    const { kerberosServicePrincipal, serverRequires } = ensemble.sasl;
    const rejection = principalRejection(user, sid, view(), kerberosServicePrincipal, nameOf);
    // While SASL is being enabled, this server may have no login to compare with, and admits peers without one anyway.
    if (rejection !== undefined || !serverRequires) return rejection;
    const configured = [kerberosServicePrincipal, learnerPrincipal].filter((name) => name !== undefined);
    return foreignPrincipalRejection(user, configured, acceptors.principals ?? []);
  }

  #noteJoining(held: HeldLink, claim: ClaimedIdentity): void {
    for (const other of this.#joining.keys()) if (other.isClosed) this.#joining.delete(other);
    this.#joining.set(held, claim);
  }
}

/** The server id in a learner's first packet; undefined while it has not arrived. */
function learnerSid(bytes: Buffer): number | undefined {
  if (bytes.length < SID_AT) return undefined;
  const type = bytes.readInt32BE(0);
  const isLearnerInfo = type === PacketType.FOLLOWERINFO || type === PacketType.OBSERVERINFO;
  if (!isLearnerInfo || bytes.readInt32BE(DATA_LENGTH_AT) < SID_BYTES)
    throw new Error(foreignHello(type) ?? "its first packet has no server id");
  return bytes.length < SID_AT + SID_BYTES ? undefined : Number(bytes.readBigInt64BE(SID_AT));
}
