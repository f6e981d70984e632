import type { Client } from "./client.ts";
import { AbortedError, ConnectionError, DeadlineError } from "./errors.ts";
import type { ResolvedOptions } from "./options.ts";

/** Waits until the client is connected, and closes it if that fails. */
export async function openClient(
  client: Client,
  options: ResolvedOptions,

  lookupFailure: () => ConnectionError | undefined = () => undefined,
): Promise<Client> {
  const { signal, connectDeadlineMs } = options;
  try {
    await client.when(CONNECTED, { signal, deadlineMs: connectDeadlineMs });
    return client;
  } catch (error) {
    const [first] = failuresOf(client, lookupFailure());
    const message = `not connected within ${connectDeadlineMs} ms: ${unreachableReason(client, lookupFailure())}`;
    await client.close();
    if (signal?.aborted === true)
      throw new AbortedError("connecting was aborted", "not-applied", signal.reason);
    if (!(error instanceof DeadlineError)) throw error;
    throw new ConnectionError(first?.kind ?? "timeout", message, { server: first?.server, cause: first });
  }
}

const CONNECTED = ["connected", "connectedReadOnly"] as const;

/** Why the client is not connected, for each server. */
export function unreachableReason(client: Client, lookupFailure: ConnectionError | undefined): string {
  const reasons = failuresOf(client, lookupFailure).map(({ message }) => message);
  return reasons.length === 0 ? "no server has answered yet" : reasons.join("; ");
}

function failuresOf(client: Client, lookupFailure: ConnectionError | undefined): ConnectionError[] {
  return [...client.connectionFailures, lookupFailure ?? []].flat();
}
