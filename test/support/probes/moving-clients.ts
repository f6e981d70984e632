import { ClientProbes, COUNTS } from "./client-probes.ts";

const SESSIONS_PER_LIBRARY = 2;

/** What all sessions together have observed. */
export interface Disturbance {
  /** The longest time that a session needed for one read and four writes. */
  readonly pauseMs: number;
  /** In the order of {@link COUNTS}. */
  readonly counts: readonly number[];
  /** A line for each session whose counts are not all 0. */
  readonly details: readonly string[];
}

/** Five client libraries under load. Ours connects to the servers, and the others to a proxy if there is one. */
export class MovingClients implements AsyncDisposable {
  readonly #probes: ClientProbes;

  /** @param scratch a directory for the compiled programs */
  constructor(scratch: string) {
    this.#probes = new ClientProbes(scratch, true);
  }

  async open(servers: string, proxy = servers): Promise<void> {
    for (let i = 0; i < SESSIONS_PER_LIBRARY; i++) await this.#probes.openAt(proxy, servers);
  }

  /** Waits until every session works, and returns what has happened since the last call. */
  async observe(): Promise<Disturbance> {
    const sessions = await this.#probes.report();
    return {
      pauseMs: Math.max(...sessions.map(({ pauseMs }) => pauseMs)),
      counts: COUNTS.map((_, i) => sessions.reduce((sum, { counts }) => sum + counts[i]!, 0)),
      details: sessions
        .filter(({ counts }) => counts.some((each) => each > 0))
        .map(
          ({ library, counts }) =>
            `${library}: ${COUNTS.map((name, i) => `${counts[i]} ${name}`).join(", ")}`,
        ),
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#probes[Symbol.asyncDispose]();
  }
}

/** The longest pause of several observations, and their summed counts. */
export function inAll(observed: readonly Disturbance[]): Disturbance {
  return {
    pauseMs: Math.max(...observed.map(({ pauseMs }) => pauseMs)),
    counts: COUNTS.map((_, i) => observed.reduce((sum, { counts }) => sum + counts[i]!, 0)),
    details: observed.flatMap(({ details }) => details),
  };
}
