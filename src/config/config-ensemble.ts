import type { Membership } from "../core/quorum/membership.ts";
import type { LoginSection } from "./login-section.ts";
import type { ValuesOf } from "./option.ts";
import type { multiAddressOptions, quorumSaslOptions } from "./schema/ensemble-feature-options.ts";
import type { ensembleOptions } from "./schema/ensemble-options.ts";

/** The settings of an ensemble. A standalone server has them too, with `membership` null. */
export interface EnsembleSettings extends ValuesOf<typeof ensembleOptions> {
  /** The ensemble lines of the static or the dynamic file; null when there are none. */
  readonly membership: Membership | null;
  /** The proposed, not yet committed membership of `<configFile>.dynamic.next`; null when there is none. */
  readonly lastSeenMembership: Membership | null;
  /** There is a membership, and either more than one voting member or `standaloneEnabled=false`. */
  readonly isDistributed: boolean;
  /** The last counter of an epoch. It has no key. The simulator lowers it to test the end of an epoch. */
  readonly counterMax?: number;
  /** `syncEnabled` / `observer.syncEnabled`: observers write logs and snapshots. */
  readonly observersPersist: boolean;
  readonly multiAddress: MultiAddressConfig;
  readonly sasl: QuorumSaslConfig;
  readonly saslLogins: QuorumSaslLogins;
}

/** The sections of the JAAS file for SASL between servers. */
export interface QuorumSaslLogins {
  /** Who may log in at this server; null if it accepts no logins. */
  readonly server: LoginSection | null;
  /** How this server logs in at the others; null if it does not. */
  readonly learner: LoginSection | null;
}

/** Several addresses for one server. */
export interface MultiAddressConfig extends ValuesOf<typeof multiAddressOptions> {}

/** SASL between servers. */
export interface QuorumSaslConfig extends ValuesOf<typeof quorumSaslOptions> {}
