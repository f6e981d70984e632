import type { Config } from "../config/config.ts";
import type { ClientConnection } from "../transport/client-port/client-connection.ts";
import type { AssembledServer } from "./assembled-server.ts";
import { hasPendingRequests } from "./clients/client-drain.ts";
import type { TimePorts } from "./host-ports.ts";
import { nextTurn, sleep, within } from "./timers.ts";

type ShutdownContext = Pick<AssembledServer, "gateway" | "machine" | "ensemble">;

/** How long a shutdown waits for released clients to close their side, in ms. */
const CLOSE_MAX_MS = 2_000;
/** A client whose output has been blocked for this long is disconnected. */
const UNREAD_MAX_MS = 1_000;
/** How long a leader's replies can delay its transfer. The release of its clients waits twice as long at most. */
const STEP_MAX_MS = 250;
/** The longest wait for a connection's replies, as a fraction of its session timeout. Its pings are not read. */
const SESSION_WAIT_MAX = 1 / 3;
/** Clients are released in up to this many groups, so that they do not all reconnect at once. */
const RELEASE_GROUPS_MAX = 100;
/** The delay between two groups, and between two checks of the accepted requests. */
const PAUSE_MS = 5;
/** By how much a whole shutdown may exceed the timeout for its clients. */
const RELEASE_MAX_MS = 5_000;

/** The overall deadline of a shutdown. */
export function shutdownLimitMs({ requests }: Config): number {
  return requests.shutdownTimeoutMs + RELEASE_MAX_MS;
}

/** Whether a connection's session can move to another server. */
export function hasMovableSessions({ machine }: ShutdownContext): boolean {
  for (const { move } of machine().connections.values()) if (move?.isMovable === true) return true;
  return false;
}

/** Tells the movable sessions to leave, and keeps serving for a moment, until they have arrived at other servers. */
export async function letSessionsLeave(context: ShutdownContext, { clock, timer }: TimePorts): Promise<void> {
  const endMs = clock.now().elapsedMs + STEP_MAX_MS;
  context.gateway.announceStop();
  while (hasMovableSessions(context) && clock.now().elapsedMs < endMs) await sleep(timer, PAUSE_MS);
}

/**
 * Transfers the leadership, and releases each client as soon as its own accepted requests have completed. Reading must
 * be paused. A leader transfers first if that is quick, so that its clients reconnect to a settled ensemble.
 *
 * @param limitMs the limit for the transfer and the replies
 */
export async function finishClients(
  context: ShutdownContext,
  time: TimePorts,
  limitMs: number,
): Promise<void> {
  const { timer } = time;
  const { ensemble, gateway } = context;
  ensemble?.beginStop();
  const release = new ClientRelease(context, time);
  const resign = async (): Promise<void> => {
    while (context.machine().role === "leader" && release.delaysTransfer) await sleep(timer, PAUSE_MS);
    await ensemble?.resign();
  };
  const finish = async (): Promise<void> => {
    await nextTurn(timer);
    const resigned = resign();
    await within(timer, 2 * STEP_MAX_MS, resigned);
    await Promise.all([resigned, release.done()]);
  };
  await within(timer, limitMs, finish());
  release.stopWaiting();
  await release.done();
  if (!(await within(timer, CLOSE_MAX_MS, gateway.closeAll()))) gateway.destroyAll();
}

/** Releases the connections of a server that stops. No connection waits for another one's requests or client. */
class ClientRelease {
  readonly #context: ShutdownContext;
  readonly #time: TimePorts;
  /** For each connection with pending output: how many requests had no reply, and since when that has not changed. */
  readonly #unread = new Map<ClientConnection, { readonly queued: number; readonly sinceMs: number }>();
  readonly #beganMs: number;
  #waitedMs = 0;
  #isWaiting = true;
  #done: Promise<void> | undefined;

  constructor(context: ShutdownContext, time: TimePorts) {
    this.#context = context;
    this.#time = time;
    this.#beganMs = time.clock.now().elapsedMs;
  }

  /** Whether a request waits for this server, and not for its own client, and may still delay the transfer. */
  get delaysTransfer(): boolean {
    if (this.#time.clock.now().elapsedMs - this.#beganMs >= STEP_MAX_MS) return false;
    return [...this.#context.machine().connections.values()].some(
      (each) => hasPendingRequests(each) && !each.isOutputFull,
    );
  }

  /** Starts the release if it has not begun. Resolves when every connection is released. */
  done(): Promise<void> {
    return (this.#done ??= this.#run());
  }

  stopWaiting(): void {
    this.#isWaiting = false;
  }

  async #run(): Promise<void> {
    const left = new Set(this.#context.gateway.connections());
    const groupSize = Math.ceil(left.size / RELEASE_GROUPS_MAX);
    while (left.size > 0) {
      this.#waitedMs = this.#time.clock.now().elapsedMs - this.#beganMs;
      const group: ClientConnection[] = [];
      for (const connection of left) {
        if (this.#hasStoppedReading(connection)) connection.destroy();
        else if (!this.#isFinished(connection)) continue;
        if (group.push(connection) === groupSize) break;
      }
      // The last replies are sent at the end of their turn.
      await nextTurn(this.#time.timer);
      for (const connection of group) {
        left.delete(connection);
        // The connections of an embedder's own `listen` port may lack this method.
        if (connection.release === undefined) connection.close();
        else connection.release();
      }
      if (left.size > 0) await sleep(this.#time.timer, PAUSE_MS);
    }
  }

  #isFinished({ id, outputBytes }: ClientConnection): boolean {
    if (!this.#isWaiting) return true;
    const { ensemble } = this.#context;
    // Without a quorum, this server's restart may be what the service is waiting for.
    if (this.#waitedMs >= STEP_MAX_MS && ensemble?.lacksQuorum() === true) return true;
    // A hold hides the connections, and ends by its own limits.
    if (ensemble?.holdsClients() === true) return false;
    const connection = this.#context.machine().connections.get(id);
    if (connection === undefined || !(hasPendingRequests(connection) || outputBytes > 0)) return true;
    return this.#waitedMs >= connection.silenceLimitMs * SESSION_WAIT_MAX;
  }

  #hasStoppedReading(connection: ClientConnection): boolean {
    if (!(connection.outputBytes > 0)) {
      this.#unread.delete(connection);
      return false;
    }
    // Watch events add to the output, so its size does not show whether the client reads.
    const queued = this.#context.machine().connections.get(connection.id)?.queue.length ?? 0;
    const known = this.#unread.get(connection);
    if (known?.queued === queued) return this.#waitedMs - known.sinceMs >= UNREAD_MAX_MS;
    this.#unread.set(connection, { queued, sinceMs: this.#waitedMs });
    return false;
  }
}
