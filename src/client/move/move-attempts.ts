import { formatAddress } from "../connect-string.ts";
import type { DialTarget } from "../machine/server-list.ts";

/**
 * The pauses between the rounds over all servers. A member that expects a leader soon keeps a handshake waiting, so a
 * second of failures means that the application has to know.
 */
const PAUSES_MS = [10, 20, 40, 80, 150, 300, 400];
/** The rounds for the server that was left, once all others have declined. If it has died, so has its journal. */
const LAST_SERVER_ROUNDS = 3;

/** Chooses the servers that one move tries. */
export class MoveAttempts {
  readonly #servers: () => readonly DialTarget[];
  readonly #left: DialTarget;
  readonly #excluded = new Set<string>();
  #round: DialTarget[];
  #rounds = 0;

  /** @param left the server that the session leaves. It is tried last, because its address may be a load balancer's. */
  constructor(servers: () => readonly DialTarget[], left: DialTarget, preferred?: DialTarget) {
    this.#servers = servers;
    this.#left = left;
    this.#round = [...(preferred === undefined ? [] : [preferred]), ...this.#candidates()];
  }

  /** Returns the next server of this round. */
  next(): DialTarget | undefined {
    this.#round = this.#round.filter((server) => !this.#excluded.has(targetKeyOf(server)));
    return this.#round.shift();
  }

  /**
   * Begins another round and returns the pause before it, or undefined if the move has failed.
   * @param isPatient whether to go on for as long as any server is left
   */
  nextRound(isPatient: boolean): number | undefined {
    this.#round = this.#candidates().filter((server) => !this.#excluded.has(targetKeyOf(server)));
    const hasOthers = this.#round.some((server) => targetKeyOf(server) !== targetKeyOf(this.#left));
    const isFutile = !hasOthers && this.#excluded.size > 0 && this.#rounds >= LAST_SERVER_ROUNDS;
    if (this.#round.length === 0 || (isFutile && !isPatient)) return undefined;
    return PAUSES_MS[this.#rounds++] ?? (isPatient ? PAUSES_MS.at(-1) : undefined);
  }

  /** Does not try this server again. */
  exclude(server: DialTarget): void {
    this.#excluded.add(targetKeyOf(server));
  }

  #candidates(): DialTarget[] {
    const left = targetKeyOf(this.#left);
    const servers = this.#servers();
    const isLeft = (server: DialTarget): boolean => targetKeyOf(server) === left;
    return [...servers.filter((server) => !isLeft(server)), ...servers.filter(isLeft)];
  }
}

export function targetKeyOf(server: DialTarget): string {
  return `${formatAddress(server)} ${server.addressIndex ?? 0}`;
}
