import { type DialTarget, targetKeyOf } from "../machine/server-list.ts";

/**
 * The pauses between the rounds over all servers, which add up to a second. A member that expects a leader soon does
 * not reject a handshake but keeps it waiting. If all servers fail for a second, the application must see the
 * connection loss.
 */
const PAUSES_MS = [10, 20, 40, 80, 150, 300, 400];
/**
 * Once all other servers have declined, the server that the session has left is tried for only this many rounds. If its
 * process has died, its journal is gone too, so waiting for its restart would not help.
 */
const LAST_SERVER_ROUNDS = 3;
/** Fewer addresses than this may be load balancers, so each is tried again after a rejection. */
export const SERVERS_MIN = 3;

/**
 * Chooses the order in which servers are tried, for one move of a session or for the first connection of a proxied
 * client. A *round* tries each server once.
 */
export class ServerRotation {
  readonly #servers: () => readonly DialTarget[];
  readonly #left: string;
  readonly #rejections: string[] = [];
  #round: DialTarget[];
  #rounds = 0;

  /**
   * @param left the server that the session leaves. It is tried last, because its address may be a load balancer's.
   * @param ready the servers that have accepted a probe. They are the first round.
   */
  constructor(servers: () => readonly DialTarget[], left: DialTarget, ready?: readonly DialTarget[]) {
    this.#servers = servers;
    this.#left = targetKeyOf(left);
    this.#round = this.#ordered(ready ?? servers());
  }

  /** Returns the next server of this round. */
  next(): DialTarget | undefined {
    return this.#round.shift();
  }

  /**
   * Begins another round and returns the pause before it, or undefined if the move has failed.
   * @param isPatient whether to go on for as long as any server has not rejected the session. A move does so while its
   *   previous connection is open.
   */
  nextRound(isPatient: boolean): number | undefined {
    const servers = this.#servers();
    // An address is dropped after one rejection, or after two or three if it may be a load balancer's.
    this.#round = this.#ordered(servers).filter(
      (server) => this.#rejectionsBy(server) * servers.length < SERVERS_MIN,
    );
    const hasOthers = this.#round.some((server) => targetKeyOf(server) !== this.#left);
    const isFutile = !hasOthers && this.#rejections.length > 0 && this.#rounds >= LAST_SERVER_ROUNDS;
    if (this.#round.length === 0 || (isFutile && !isPatient)) return undefined;
    return PAUSES_MS[this.#rounds++] ?? (isPatient ? PAUSES_MS.at(-1) : undefined);
  }

  /** Records that this server has rejected the session, and that another attempt would fail in the same way. */
  rejectedBy(server: DialTarget): void {
    this.#rejections.push(targetKeyOf(server));
  }

  #rejectionsBy(server: DialTarget): number {
    return this.#rejections.filter((key) => key === targetKeyOf(server)).length;
  }

  #ordered(servers: readonly DialTarget[]): DialTarget[] {
    const isLeft = (server: DialTarget): boolean => targetKeyOf(server) === this.#left;
    return [...servers.filter((server) => !isLeft(server)), ...servers.filter(isLeft)];
  }
}
