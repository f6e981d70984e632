import { named, type OptionSection, passThrough } from "../option.ts";
import { bool, integer, type ValueType } from "../value-type.ts";

/** A positive number of milliseconds. For 0, the message is Apache's "tickTime is not set". */
function tickTime(): ValueType<number> {
  const type = integer("ms", { min: 1 });
  return {
    ...type,
    parse(text, syntax) {
      const isZero = /^[+-]?0+$/.test(text);
      return isZero ? { ok: false, reason: "tickTime is not set" } : type.parse(text, syntax);
    },
  };
}

/** The tick time, session timeouts and local sessions. */
export const sessionsOptions = {
  /** The basic unit of time, in which session timeouts and the ensemble's timeouts are measured. */
  tickTimeMs: named({
    key: "tickTime",
    type: tickTime(),
    default: 3000,
    importance: "must",
    since: "3.0",
  }),
  /** The minimum session timeout. A shorter request is raised to this value. */
  timeoutMinMs: named({
    key: "minSessionTimeout",
    type: integer("ms", { min: -1 }),
    default: -1,
    defaultText: "2 x tickTime",
    importance: "must",
    since: "3.3",
  }),
  /** The maximum session timeout. A longer request is lowered to this value. */
  timeoutMaxMs: named({
    key: "maxSessionTimeout",
    type: integer("ms", { min: -1 }),
    default: -1,
    defaultText: "20 x tickTime",
    importance: "must",
    since: "3.3",
  }),
  /** Create sessions on one server, without a quorum write. A local session cannot own ephemeral znodes. */
  hasLocalSessions: named({
    key: "localSessionsEnabled",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.5",
  }),
  /** A local session becomes global when it creates its first ephemeral znode. */
  upgradesLocalSessions: named({
    key: "localSessionsUpgradingEnabled",
    type: bool(),
    default: false,
    importance: "should",
    since: "3.5",
  }),
  /** List the deleted ephemeral znodes in each closeSession transaction. */
  listsEphemeralsInCloseSession: passThrough({
    key: "closeSessionTxn.enabled",
    type: bool(),
    default: true,
    importance: "should",
    since: "3.6",
  }),
} satisfies OptionSection;
