import { zxidText } from "../../protocol/zxid.ts";
import type { FastLeaderElection } from "../election/fast-leader-election.ts";
import { isAhead } from "./leader/epoch-choice.ts";
import type { Oracle } from "./oracle.ts";
import type { PeerContext } from "./peer-context.ts";
import type { Role } from "./role.ts";

const ACCEPT_THE_LOSS = "If its data is lost permanently, restart this server to go on without those writes";

/**
 * Decides whether a server that is looking for a leader may elect itself. In an ensemble of two voters, an *oracle*
 * (`oracle.ts`) can *grant* one of them the right to work while the other, its *partner*, is absent. The oracle knows
 * which machine is alive, but not which one has all writes. So the server declines when it has evidence that it is
 * behind, because it would serve without acknowledged writes. `Roles` calls {@link attempt} each time that the oracle's
 * file has been read.
 */
export class OracleTakeover {
  readonly #context: PeerContext;
  readonly #oracle: Oracle;
  readonly #election: FastLeaderElection;
  #hasSearched = false;
  /** Whether the role that is about to begin comes from {@link attempt}, and not from an ordinary election. */
  #isTakingOver = false;
  /** Whether this server has lost a leader while catching up with it, and so knows that it may lack committed txns. */
  #wasSyncInterrupted = false;
  #isRejectionLogged = false;

  constructor(context: PeerContext, oracle: Oracle, election: FastLeaderElection) {
    this.#context = context;
    this.#oracle = oracle;
    this.#election = election;
  }

  /**
   * Gives the partner a tick to appear before this server may elect itself. In the first search after a start it gets
   * `syncLimit`, because both machines may be booting, and the partner may have the newer data.
   */
  searchBegan(): void {
    const { tickMs, syncLimitMs } = this.#context;
    this.#oracle.awaitPartner(this.#hasSearched ? tickMs : syncLimitMs);
    this.#hasSearched = true;
    this.#isRejectionLogged = false;
  }

  /**
   * Gives the partner time to connect after an ordinary election. A server that has elected itself has already waited.
   */
  roleBegins(): void {
    if (!this.#isTakingOver) this.#oracle.awaitPartner();
    this.#isTakingOver = false;
  }

  /** This server serves, so it has everything that was committed. */
  established(): void {
    this.#wasSyncInterrupted = false;
  }

  roleEnded(role: Role | null): void {
    if (role?.state === "following" && role.zabPhase === "synchronization") this.#wasSyncInterrupted = true;
  }

  /** Ends the search with this server as the leader, if the oracle and this server's data allow it. */
  attempt(): void {
    const { partner, isSubstituting } = this.#oracle;
    if (partner === undefined || !isSubstituting || !this.#election.lacksQuorum) return;
    const rejection = this.#rejection(partner);
    if (rejection === undefined) {
      this.#isTakingOver = true;
      this.#election.electSelf();
    } else if (!this.#isRejectionLogged) {
      this.#isRejectionLogged = true;
      this.#context.notice(
        "warn",
        `this server does not lead alone, although the oracle allows it: ${rejection}`,
      );
    }
  }

  #rejection(partner: number): string | undefined {
    const { isDamaged, mayVote, currentEpoch, lastZxid } = this.#context;
    const start = `Start server ${partner}`;
    if (isDamaged) return `its data is damaged. ${start}`;
    if (!mayVote || currentEpoch === 0)
      return `its data directory has never been part of the ensemble. ${start}`;
    if (this.#wasSyncInterrupted) return `it had not caught up with its leader. ${start}. ${ACCEPT_THE_LOSS}`;
    const known = this.#election.historyOf(partner);
    if (known === undefined || !isAhead(known.peerEpoch, known.zxid, currentEpoch, lastZxid))
      return undefined;
    const history = `epoch ${known.peerEpoch}, zxid ${zxidText(known.zxid)}`;
    return `server ${partner} has newer data (${history}). ${start}. ${ACCEPT_THE_LOSS}`;
  }
}
