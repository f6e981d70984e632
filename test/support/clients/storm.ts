import { type Client, ConnectionError } from "../../../src/client/index.ts";
import { eventually, type RecipeWorld } from "../servers/recipe-world.ts";

export interface StormOptions {
  /** Proxied clients whose sessions are also expired, one at a time. For recipes that do not depend on a session. */
  readonly expiring?: readonly Client[] | undefined;
  /** Counts the work done so far. The count must grow after every fault, before the next one is injected. */
  readonly progress?: (() => number) | undefined;
}

/** How many times each kind of fault is injected. */
const CYCLES = 2;
/** The duration of a fault and of the quiet period after it, in calls of an undisturbed client. */
const FAULT_CALLS = 15;
const QUIET_CALLS = 30;

/**
 * Runs `work` while the network cuts, delays and drops in both directions and the server restarts, in turn. `work` is
 * signalled to finish only after all faults, so it meets every kind. Settles as `work` does.
 */
export async function storm<T>(
  world: RecipeWorld,
  work: (hasEnded: () => boolean) => Promise<T>,
  { expiring = [], progress }: StormOptions = {},
): Promise<T> {
  const observer = await world.client();
  let hasEnded = false;
  let isDone = false;
  const working = work(() => hasEnded).finally(() => {
    isDone = true;
  });
  const { proxy, server } = world;
  const faults: (() => unknown)[] = [
    () => proxy.cut(),
    () => proxy.drop("toClient"),
    () => proxy.delay(3),
    () => proxy.drop("toServer"),
    () => proxy.hold("toClient"),
    () => server.restart(),
    ...expiring.map((client) => async () => {
      const { session } = client;
      if (session !== undefined) await server.expireSession(session.id);
    }),
  ];
  const injectFaults = async (): Promise<void> => {
    for (let at = 0; at < CYCLES * faults.length && !isDone; at++) {
      await faults[at % faults.length]!();
      await calls(observer, FAULT_CALLS);
      await world.reconnect(() => isDone);
      if (progress !== undefined) {
        const before = progress();
        await eventually(() => isDone || progress() > before);
      }
      await calls(observer, QUIET_CALLS);
    }
    hasEnded = true;
  };
  const [result] = await Promise.all([working, injectFaults()]);
  return result;
}

/** Waits for this many sequential round trips, as a measure of time that all clients share. */
async function calls(client: Client, count: number): Promise<void> {
  for (let i = 0; i < count; i++) await answered(() => client.exists("/"));
}

/** The result of an idempotent call, retried after a connection loss. */
export async function answered<T>(call: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof ConnectionError && error.kind === "lost")) throw error;
    }
  }
}
