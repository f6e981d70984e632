import { unreachable } from "../../base/invariant.ts";
import type { Log } from "../../base/ports.ts";
import type { MachineEvent } from "../../core/machine-event.ts";
import { zxidText } from "../../protocol/zxid.ts";
import type { AuditLog } from "./audit-log.ts";

/** Logs one line for an event of the state machine. Normal client activity is at debug level, and problems at warn. */
export function reportEvent(event: MachineEvent, log: Log, audit: AuditLog): void {
  switch (event.kind) {
    case "sessionCreated":
    case "sessionRenewed": {
      const { session, connection, timeoutMs, isLocal } = event;
      const fields = { session: String(session), connection, timeoutMs, isLocal };
      log.debug(fields, event.kind === "sessionCreated" ? "session created" : "session renewed");
      return;
    }
    case "sessionRejected":
      log.info(
        { session: String(event.session), connection: event.connection },
        `session refused: ${event.reason}`,
      );
      return;
    case "sessionExpired":
      log.info({ session: String(event.session), timeoutMs: event.timeoutMs }, "session expired");
      return;
    case "sessionClosed":
      log.debug({ session: String(event.session) }, "session closed");
      return;
    case "sessionMoved": {
      const fields = { session: String(event.session), connection: event.connection };
      if (event.obstacle === undefined) log.debug(fields, "session moved here");
      else log.info(fields, `session cannot move here unnoticed: this server ${event.obstacle}`);
      return;
    }
    case "sessionUpgraded":
      log.info({ session: String(event.session) }, "local session upgraded to a global one");
      return;
    case "initialAdministrator": {
      const fields = { subject: event.subject };
      if (event.isValid) log.info(fields, "adding the initial administrator to the ACL of /");
      else
        log.warn(
          fields,
          "the ACL of / stays open: admin.initialAdministrator needs a secure client port and a subject such as CN=admin",
        );
      return;
    }
    case "orphanedEphemeralsRemoved":
      log.warn(
        { count: event.paths.length, first: event.paths[0] },
        "removed ephemeral znodes whose sessions do not exist",
      );
      return;
    case "malformedFrame":
      log.warn(
        { connection: event.connection, peer: event.peerAddress, session: String(event.session) },
        `closing the connection: malformed frame: ${event.reason}`,
      );
      return;
    case "connectionRejected":
      log.info(
        { connection: event.connection, peer: event.peerAddress },
        `connection refused: ${event.reason}`,
      );
      return;
    case "connectionExpired":
      log.warn(
        { connection: event.connection, peer: event.peerAddress, session: String(event.session) },
        `closing the connection: ${event.reason}`,
      );
      return;
    case "unknownRequest":
      log.warn(
        { connection: event.connection, session: String(event.session), type: event.type },
        "closing the connection: request of a type that clients may not send",
      );
      return;
    case "authenticated":
      log.debug(
        { connection: event.connection, scheme: event.scheme, id: event.id },
        "connection authenticated",
      );
      return;
    case "outputQueried":
    case "outputExtended":
    case "feedRequested":
    case "historyRequested":
      return;
    case "ticketPresented":
      log.debug({ connection: event.connection }, "checking a Kerberos ticket");
      return;
    case "authFailed":
      log.warn(
        { connection: event.connection, peer: event.peerAddress, scheme: event.scheme },
        `authentication failed: ${event.reason}`,
      );
      return;
    case "largeRequestRejected":
      log.warn(
        { connection: event.connection },
        `closing the connection: large request rejected: ${event.reason}`,
      );
      return;
    case "limitExceeded":
      log.warn(
        { peer: event.peerAddress, session: String(event.session), rule: event.rule },
        `request rejected: the client is above its limit of ${event.resource}`,
      );
      return;
    case "ruleMatched": {
      const { id, rule, hit } = event;
      const fields = { id, rule, peer: hit.address, identity: hit.identity, request: hit.request };
      if (event.isReportOnly) log.info(fields, "a rule in report-only mode matched a request");
      else log.warn(fields, "request rejected by a rule");
      return;
    }
    case "ruleChanged": {
      const { change, id, detail, by } = event;
      if (change === "damaged")
        log.warn({ id }, `a rule has no effect, so replace it with menagerie rule remove and add: ${detail}`);
      else
        log.info({ id, rule: detail, by }, change === "added" ? "a rule is in effect" : "a rule has ended");
      return;
    }
    case "staleRequestDropped":
      log.warn({ connection: event.connection }, `stale request dropped: ${event.reason}`);
      return;
    case "quotaExceeded":
      log.warn({ path: event.path, session: String(event.session) }, "write refused: quota exceeded");
      return;
    case "roleChanged": {
      const { state, leader, reason, epoch } = event;
      if (event.election !== undefined) log.info({}, event.election);
      const detail = reason === "" ? "" : `: ${reason}`;
      log.info({ leader, zxid: zxidText(event.zxid), epoch }, `${state.toUpperCase()}${detail}`);
      return;
    }
    case "serving":
      log.info({ epoch: event.epoch }, `serving clients: ${event.state}`);
      // Test suites of clients wait for this line of Apache's.
      if (event.state === "read-only") log.info({}, "Read-only server started");
      return;
    case "transferEnded": {
      const { outcome, leader, message } = event.result;
      log[outcome === "failed" ? "warn" : "info"]({ outcome, leader }, message);
      return;
    }
    case "peerNotice":
      log[event.level]({}, event.message);
      return;
    case "audit":
      audit.operation(event);
      return;
    default:
      unreachable(event, "machine event");
  }
}
