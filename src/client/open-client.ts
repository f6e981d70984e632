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
    const failures = [...client.connectionFailures, lookupFailure() ?? []].flat();
    await client.close();
    if (signal?.aborted === true)
      throw new AbortedError("connecting was aborted", "not-applied", signal.reason);
    throw error instanceof DeadlineError ? unreachable(failures, connectDeadlineMs) : error;
  }
}

const CONNECTED = ["connected", "connectedReadOnly"] as const;

function unreachable(failures: readonly ConnectionError[], deadlineMs: number): ConnectionError {
  const [first] = failures;
  const reasons = failures.map((failure) => failure.message).join("; ");
  const why = first === undefined ? "no server has answered yet" : reasons;
  return new ConnectionError(first?.kind ?? "timeout", `not connected within ${deadlineMs} ms: ${why}`, {
    server: first?.server,
    cause: first,
  });
}
