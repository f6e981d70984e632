import type { Network } from "../../../base/ports.ts";
import type { Config } from "../../../config/config.ts";
import type { QuorumView } from "../../../core/quorum/quorum-view.ts";
import { canonicalHost } from "../../../transport/kerberos/canonical-host.ts";
import { certifiesAny, LinkEncryption } from "../../../transport/server-links/link-encryption.ts";
import { createNodeNetwork, isNodeNetwork } from "../../../transport/server-links/node-network.ts";
import type { TlsEndpoint } from "../../../transport/tls/tls-endpoint.ts";
import type { HostPorts } from "../../host-ports.ts";
import { ExitCode, ServerFailure } from "../../startup/exit-code.ts";
import { GuardedNetwork, type GuardedNetworkOptions } from "./guarded-network.ts";
import type { HeldLink } from "./held-link.ts";
import { PeerAuthorizer } from "./peer-authorizer.ts";
import { hostsOf, servicePrincipalAt } from "./peer-identity.ts";
import { PrincipalHosts } from "./principal-hosts.ts";
import {
  acceptsTls,
  closeCredentials,
  openCredentials,
  type QuorumCredentials,
} from "./quorum-credentials.ts";
import { RejectionLog } from "./rejection-log.ts";
import { logIn } from "./sasl-dialogue.ts";

type Ports = HostPorts & { readonly network: Network };

/**
 * Provides TLS and SASL between servers. It gives `MemberNetwork` one network for elections and one for learners, and
 * both hand out a link only after its peer has been admitted. A link begins with TCP, followed by TLS, the SASL
 * exchange and the check of the server id. A server with neither TLS nor SASL does not load this folder.
 */
export class QuorumSecurity {
  readonly #config: Config;
  readonly #credentials: QuorumCredentials;
  readonly #authorizer: PeerAuthorizer;
  readonly #shared: Pick<GuardedNetworkOptions, "network" | "timer" | "rejections">;
  readonly #principalHosts: PrincipalHosts | undefined;
  #view: QuorumView;

  /** @throws {@link ServerFailure} or ConfigError if a store, a keytab or a login cannot be used */
  static async open(config: Config, ports: Ports, view: QuorumView): Promise<QuorumSecurity> {
    if (acceptsTls(config) && !isNodeNetwork(ports.network)) {
      const message =
        "sslQuorum and portUnification need TCP between the servers, and these use another network";
      throw new ServerFailure(ExitCode.invalidInvocation, `${message}. Remove both settings`);
    }
    return new QuorumSecurity(config, ports, view, await openCredentials(config, ports));
  }

  private constructor(config: Config, ports: Ports, view: QuorumView, credentials: QuorumCredentials) {
    const { timer, log, clock } = ports;
    const { verifiesServerName, verifiesClientName } = config.tls.quorum;
    this.#config = config;
    this.#credentials = credentials;
    this.#view = view;
    const rejections = new RejectionLog(log, clock);
    const network =
      credentials.tls === undefined ? ports.network : this.#encrypted(credentials.tls, rejections);
    this.#shared = { network, timer, rejections };
    const { isEnabled, canonicalizesHosts } = config.ensemble.sasl;
    this.#principalHosts = isEnabled && canonicalizesHosts ? new PrincipalHosts(canonicalHost) : undefined;
    this.#authorizer = new PeerAuthorizer({
      ensemble: config.ensemble,
      timer,
      tickMs: config.sessions.tickTimeMs,
      view: () => this.#view,
      acceptors: credentials.acceptors,
      learnerPrincipal: config.ensemble.saslLogins.learner?.kerberos?.principal,
      principalHosts: this.#principalHosts,
      certifies: verifiesServerName && verifiesClientName ? certifiesAny : undefined,
    });
  }

  /**
   * The network for elections. It sends the initial message, in which the dialler names its id and address, because the
   * protocol puts that message before the login.
   */
  electionNetwork(initialMessage: () => Uint8Array): Network {
    return new GuardedNetwork({
      ...this.#shared,
      timeoutMs: this.#config.ensemble.electionReadTimeoutMs,
      admit: (held) => this.#authorizer.admitVoter(held),
      introduce: (held, host) => this.#logIn(held, host, initialMessage()),
    });
  }

  /** The network between a learner and its leader or observer master. */
  learnerNetwork(): Network {
    const { ensemble, sessions } = this.#config;
    return new GuardedNetwork({
      ...this.#shared,
      timeoutMs: ensemble.initLimitTicks * sessions.tickTimeMs,
      admit: (held) => this.#authorizer.admitLearner(held),
      introduce: (held, host) => this.#logIn(held, host),
    });
  }

  /**
   * Compares identities with these configurations from now on. A peer that was admitted before they listed its id is
   * checked again, and its link is closed if it fails.
   */
  setView(view: QuorumView): void {
    this.#view = view;
    this.#authorizer.review((held, reason) => {
      this.#shared.rejections.rejected(held.link.remote, reason);
      held.abort(reason);
    });
  }

  close(): void {
    closeCredentials(this.#credentials);
  }

  #encrypted(endpoint: TlsEndpoint, rejections: RejectionLog): Network {
    const { hasTls, isPortUnified } = this.#config.ensemble;
    const knownHosts = (): string[] => hostsOf(this.#view);
    return createNodeNetwork(
      new LinkEncryption({ endpoint, dialsTls: hasTls, acceptsPlain: isPortUnified, knownHosts, rejections }),
    );
  }

  /** Logs in at the server on `host` if SASL is configured. `preamble` is sent first in either case. */
  async #logIn(held: HeldLink, host: string, preamble?: Uint8Array): Promise<void> {
    const { kerberosServicePrincipal } = this.#config.ensemble.sasl;
    if (this.#principalHosts !== undefined) await this.#principalHosts.refresh([host]);
    const name = this.#principalHosts?.nameOf(host) ?? host;
    const initiator = this.#credentials.initiators?.begin(servicePrincipalAt(kerberosServicePrincipal, name));
    if (initiator !== undefined) await logIn(held, initiator, preamble).finally(() => initiator.close());
    else if (preamble !== undefined) held.link.write(preamble);
  }
}
