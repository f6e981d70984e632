import type { Timer } from "../base/ports.ts";
import type { Client } from "./client.ts";
import { AbortedError, ConnectionError } from "./errors.ts";
import type { ResolvedOptions } from "./options.ts";

/** Waits until the client is connected, and closes it if that fails. */
export async function openClient(
  client: Client,
  options: ResolvedOptions,
  timer: Timer,
  lookupFailure: () => ConnectionError | undefined = () => undefined,
): Promise<Client> {
  const deadline = new AbortController();
  const { signal, connectDeadlineMs } = options;
  const cancel =
    connectDeadlineMs === Number.POSITIVE_INFINITY
      ? undefined
      : timer.after(connectDeadlineMs, () => deadline.abort());
  const giveUp = (): void => deadline.abort();
  signal?.addEventListener("abort", giveUp);
  if (signal?.aborted === true) giveUp();
  try {
    await client.when(CONNECTED, { signal: deadline.signal });
    return client;
  } catch (error) {
    const failures = [...client.connectionFailures, lookupFailure() ?? []].flat();
    await client.close();
    if (signal?.aborted === true)
      throw new AbortedError("connecting was aborted", "not-applied", signal.reason);
    throw deadline.signal.aborted ? unreachable(failures, connectDeadlineMs) : error;
  } finally {
    cancel?.();
    signal?.removeEventListener("abort", giveUp);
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
