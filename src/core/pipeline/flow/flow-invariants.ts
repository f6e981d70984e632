import { InvariantError, invariant } from "../../../base/invariant.ts";
import { INBOX_BYTES_MIN } from "../../../protocol/flow-control.ts";
import type { Connection } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { Inbox } from "./inbox.ts";
import type { Intake } from "./intake.ts";

/**
 * Checks that no connection can wait for ever, and that the counters of flow control agree with the connections.
 * `flow-state.ts` has the condition of each state, and `inbox.ts` describes the queue of a connection's waiting frames.
 * This function visits every connection, so only the simulator and tests call it.
 */
export function checkFlowInvariants({ inboxes, connections, pressure }: Context, intake: Intake): void {
  let inboxBytes = 0;
  let untakenRequests = 0;
  for (const connection of connections.byId.values()) {
    const { inbox, flow, id, isReadingPaused, load, requestBytes } = connection;
    if (!canResume(connection, inboxes.ready))
      throw new InvariantError(`nothing would resume connection ${id} from the state "${flow.wait}"`);
    if (inbox === undefined) invariant(flow.service !== "ended", "an ended connection is never forgotten");
    else checkInbox(connection, inbox, intake);
    const bytes = inbox?.bytes ?? 0;
    invariant(!isReadingPaused || bytes + requestBytes > INBOX_BYTES_MIN, "a socket is paused needlessly");
    inboxBytes += bytes;
    if (flow.awaitsHost) untakenRequests += load.count;
  }
  invariant(inboxBytes === inboxes.bytes, "the sum contradicts the inboxes");
  invariant(
    pressure.inPipeline >= 0 && pressure.inPipeline + untakenRequests <= pressure.inProcess,
    "the requests that wait for the host are miscounted",
  );
}

/** Whether the event for which the connection waits is certain to come. */
function canResume(connection: Connection, ready: ReadonlySet<Connection>): boolean {
  const { inbox, flow } = connection;
  if (inbox === undefined) return flow.wait === "none" || flow.awaitsHost;
  switch (flow.wait) {
    case "none":
      return false;
    case "ready":
      return ready.has(connection);
    case "handshake":
      return connection.phase === "connecting";
    case "stop":
      return flow.service === "leaving" && inbox.accepted === 0;
    case "window":
      return connection.requestBytes > 0;
    case "limit":
      return inbox.kind === "limited";
    case "turn":
    case "client":
      return connection.phase === "open";
  }
}

function checkInbox(connection: Connection, inbox: Inbox, intake: Intake): void {
  const { accepted, firstRequest, kind, length, urgent } = inbox;
  const { service } = connection.flow;
  invariant(length > 0, "an empty inbox is kept");
  invariant(accepted <= length && urgent <= length, "an inbox counts frames that it does not have");
  invariant(accepted === 0 || service === "leaving", "frames are exempt from a stop that has ended");
  if (kind === "early") invariant(service !== "ended", "requests behind an abandoned handshake would run");
  else invariant(connection.phase === "open", "requests behind a handshake are not marked as early");
  if (kind === "limited") invariant(intake.retries(connection), "no tick retries a limited inbox");
  else invariant(firstRequest === undefined, "a decoded request has outlived its limit");
}
