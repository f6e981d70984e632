import type { Config } from "../config/config.ts";
import type { ClientConnection } from "../transport/client-port/client-connection.ts";
import type { AssembledServer } from "./assembled-server.ts";
import { UNDRAINED_MS } from "./clients/client-drain.ts";
import { hasPendingRequests, PASS_MS, type ReleasePlan, releaseClients } from "./clients/client-release.ts";
import type { TimePorts } from "./host-ports.ts";
import { nextTurn, sleep, within } from "./timers.ts";

type ShutdownContext = Pick<AssembledServer, "gateway" | "machine" | "ensemble">;

/** How long a shutdown waits for released clients to close their side, in ms. */
const CLOSE_MAX_MS = 2_000;
/** A client whose output has been blocked for this long is disconnected. */
const UNREAD_MAX_MS = 1_000;
/** How long a leader's replies can delay its transfer. The release of its clients waits twice as long at most. */
const STEP_MAX_MS = 250;
/** The longest wait for a connection's replies, as a fraction of its session timeout. */
const SESSION_WAIT_MAX = 1 / 3;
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
  while (hasMovableSessions(context) && clock.now().elapsedMs < endMs) await sleep(timer, PASS_MS);
}

/**
 * Transfers the leadership, and releases each client as soon as its own accepted requests have completed. They must
 * be leaving. A leader transfers first if that is quick, so that its clients reconnect to a settled ensemble.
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
  const plan = new LastRelease(context, time.clock);
  let released: Promise<void> | undefined;
  const release = (): Promise<void> => (released ??= releaseClients(context, time, plan.clients, plan));
  const resign = async (): Promise<void> => {
    while (context.machine().role === "leader" && plan.delaysTransfer) await sleep(timer, PASS_MS);
    await ensemble?.resign();
  };
  const finish = async (): Promise<void> => {
    await nextTurn(timer);
    const resigned = resign();
    await within(timer, 2 * STEP_MAX_MS, resigned);
    await Promise.all([resigned, release()]);
  };
  await within(timer, limitMs, finish());
  plan.isWaiting = false;
  await release();
  if (!(await within(timer, CLOSE_MAX_MS, gateway.closeAll()))) gateway.destroyAll();
}

/** The release of the connections that a server still has when it stops. */
class LastRelease implements ReleasePlan {
  readonly clients: readonly ClientConnection[];
  isWaiting = true;
  readonly #context: ShutdownContext;
  readonly #clock: TimePorts["clock"];
  /** For each connection with pending output: how many requests had no reply, and since when that has not changed. */
  readonly #unread = new Map<ClientConnection, { readonly queued: number; readonly sinceMs: number }>();
  readonly #beganMs: number;

  constructor(context: ShutdownContext, clock: TimePorts["clock"]) {
    this.clients = [...context.gateway.connections()];
    this.#context = context;
    this.#clock = clock;
    this.#beganMs = clock.now().elapsedMs;
  }

  get #waitedMs(): number {
    return this.#clock.now().elapsedMs - this.#beganMs;
  }

  /** Whether a request waits for this server, and not for its own client, and may still delay the transfer. */
  get delaysTransfer(): boolean {
    if (this.#waitedMs >= STEP_MAX_MS) return false;
    return [...this.#context.machine().connections.values()].some(
      (each) => hasPendingRequests(each) && !each.flow.awaitsHost,
    );
  }

  intervalMs(): number {
    return Math.min(PASS_MS, UNDRAINED_MS / this.clients.length);
  }

  begin(): boolean {
    return true;
  }

  isOver(): boolean {
    return false;
  }

  verdict(client: ClientConnection): "release" | "wait" {
    if (this.#hasStoppedReading(client)) client.destroy();
    else if (!this.#isFinished(client)) return "wait";
    return "release";
  }

  #isFinished({ id, outputBytes }: ClientConnection): boolean {
    if (!this.isWaiting) return true;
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
