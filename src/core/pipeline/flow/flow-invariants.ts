import { InvariantError, invariant } from "../../../base/invariant.ts";
import { BACKLOG_BYTES_MIN } from "../../../protocol/flow-control.ts";
import type { Connection } from "../connections/connection.ts";
import type { Context } from "../context.ts";
import type { Backlog } from "./backlog.ts";
import type { Intake } from "./intake.ts";

/** Checks what `flow-state.ts` says of each state. It visits every connection, so only the simulator and tests call it. */
export function checkFlowInvariants({ backlogs, connections, pressure }: Context, intake: Intake): void {
  let backlogBytes = 0;
  let untakenRequests = 0;
  for (const connection of connections.byId.values()) {
    const { backlog, flow, id, isReadingPaused, load, requestBytes } = connection;
    if (!canResume(connection, backlogs.ready))
      throw new InvariantError(`nothing would resume connection ${id} from the state "${flow.wait}"`);
    if (backlog === undefined) invariant(flow.service !== "ended", "an ended connection is never forgotten");
    else checkBacklog(connection, backlog, intake);
    const bytes = backlog?.bytes ?? 0;
    invariant(!isReadingPaused || bytes + requestBytes > BACKLOG_BYTES_MIN, "a socket is paused needlessly");
    backlogBytes += bytes;
    if (flow.awaitsHost) untakenRequests += load.count;
  }
  invariant(backlogBytes === backlogs.bytes, "the sum contradicts the backlogs");
  invariant(
    pressure.inPipeline >= 0 && pressure.inPipeline + untakenRequests <= pressure.inProcess,
    "the requests that wait for the host are miscounted",
  );
}

function canResume(connection: Connection, ready: ReadonlySet<Connection>): boolean {
  const { backlog, flow } = connection;
  if (backlog === undefined) return flow.wait === "none" || flow.awaitsHost;
  switch (flow.wait) {
    case "none":
      return false;
    case "ready":
      return ready.has(connection);
    case "handshake":
      return connection.phase === "connecting";
    case "stop":
      return flow.service === "leaving" && backlog.accepted === 0;
    case "window":
      return connection.requestBytes > 0;
    case "limit":
      return backlog.kind === "limited";
    case "turn":
    case "client":
      return connection.phase === "open";
  }
}

function checkBacklog(connection: Connection, backlog: Backlog, intake: Intake): void {
  const { accepted, firstRequest, kind, length, urgent } = backlog;
  const { service } = connection.flow;
  invariant(length > 0, "an empty backlog is kept");
  invariant(accepted <= length && urgent <= length, "a backlog counts frames that it does not have");
  invariant(accepted === 0 || service === "leaving", "frames are exempt from a stop that has ended");
  if (kind === "early") invariant(service !== "ended", "requests behind an abandoned handshake would run");
  else invariant(connection.phase === "open", "requests behind a handshake are not marked as early");
  if (kind === "limited") invariant(intake.retries(connection), "no tick retries a limited backlog");
  else invariant(firstRequest === undefined, "a decoded request has outlived its limit");
}
