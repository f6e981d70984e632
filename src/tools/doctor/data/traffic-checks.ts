import type { Check } from "../../../monitor/health/check.ts";
import { MINUTE_MS } from "../../../monitor/health/units.ts";
import { FIELD_BYTES_MAX } from "../../../protocol/jute-reader.ts";
import { zxidText } from "../../../protocol/zxid.ts";
import type { DataFacts } from "./data-facts.ts";

/** The checks of what clients and leaders have done, as far as the logs show it. */
export const TRAFFIC_CHECKS: readonly Check<DataFacts>[] = [
  {
    id: "transaction-too-large",
    level: "warning",
    when: "A logged transaction exceeds jute.maxbuffer plus its extra size.",
    meaning: "A server with this limit may be unable to get the transaction from its leader.",
    fix: "Raise jute.maxbuffer above that size on all servers before the next restart.",
    find: ({ traffic: { largest }, config }) => {
      const limit =
        config === undefined
          ? FIELD_BYTES_MAX
          : config.requests.juteMaxBufferBytes + config.requests.juteExtraBytes;
      return (
        largest.bytes > limit &&
        `${zxidText(largest.zxid)} has ${largest.bytes} bytes, and the limit is ${limit} bytes.`
      );
    },
  },
  {
    id: "clock-behind-log",
    level: "warning",
    when: "The last transaction is dated more than 5 minutes in the future.",
    meaning:
      "The clock of this machine or of the leader is wrong. TTL znodes, Kerberos and certificates depend on it.",
    fix: "Synchronize the clocks of all members with NTP.",
    find: ({ traffic, machine }) =>
      traffic.lastTimeMs > machine.nowMs() + 5 * MINUTE_MS &&
      `${zxidText(traffic.lastZxid)} is dated ${new Date(traffic.lastTimeMs).toISOString()}.`,
  },
  {
    id: "clock-stepped-back",
    level: "warning",
    when: "During the last hour, the time in the log went back by more than 1 minute.",
    meaning:
      "Two leaders disagree about the time, or a clock was reset. TTL znodes expire too early or too late.",
    fix: "Synchronize the clocks of all members with NTP.",
    find: ({ traffic: { recent } }) =>
      recent.stepBackMs > MINUTE_MS && `The time went back by ${Math.round(recent.stepBackMs / 1000)} s.`,
  },
  {
    id: "elections-frequent",
    level: "warning",
    when: "The log shows more than 5 new epochs during the last hour.",
    meaning: "The ensemble keeps losing its leader, and each election disconnects all clients.",
    fix: "Look in the leaders' logs for slow disk writes, pauses and lost connections, and check liveness probes.",
    find: ({ traffic: { recent } }) => recent.elections > 5 && `There were ${recent.elections} new epochs.`,
  },
  {
    id: "session-churn",
    level: "warning",
    when: "During the last hour, over 3,600 transactions and over a quarter of all opened a session.",
    meaning: "A client opens a session for each operation. Each one costs two writes on every member.",
    fix: "Make that client keep its session. For clients that only read, enable local sessions.",
    find: ({ traffic: { recent } }) =>
      recent.sessions > Math.max(3600, recent.txns / 4) &&
      `${recent.sessions} of ${recent.txns} transactions opened a session.`,
  },
  {
    id: "writes-mostly-failing",
    level: "warning",
    when: "During the last hour, over 3,600 transactions and over half of all were refused writes.",
    meaning: "A client retries in a tight loop. A refused write is logged and replicated like any other.",
    fix: "Find its session in the log. Make it wait for a watch event, or back off.",
    find: ({ traffic: { recent } }) =>
      recent.failures > Math.max(3600, recent.txns / 2) &&
      `${recent.failures} of ${recent.txns} transactions were errors.`,
  },
];
