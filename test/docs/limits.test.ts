import { describe, expect, it } from "vitest";
import { ADMIN_LIMITS_DEFAULT } from "../../src/admin/http/limits.ts";
import { WAITING_BYTES_MAX } from "../../src/cli/log-output.ts";
import { CONNECTION_IDS_MAX } from "../../src/core/auth/auth-scheme.ts";
import { MULTI_READ_BYTES_MAX } from "../../src/core/operations/multi-read.ts";
import { ADDRESS_BYTES_MAX, NOTIFICATION_BYTES_MAX } from "../../src/protocol/election-wire.ts";
import { TTL_MS_MAX } from "../../src/protocol/ephemeral-owner.ts";
import { FRAME_BYTES_MAX } from "../../src/protocol/frame.ts";
import { AUTHINFO_COUNT_MAX } from "../../src/protocol/quorum-stream.ts";
import { EPOCH_MAX } from "../../src/protocol/zxid.ts";
import { LEARNER_BYTES_MAX } from "../../src/server/ensemble/link-outbox.ts";
import { SAME_LINES_MAX } from "../../src/server/logging/flood-limit.ts";
import { OUTPUT_BYTES_MAX } from "../../src/transport/client-connection.ts";
import { readDocs, tableRows } from "./generated-section.ts";

const chapters = readDocs("limits.md").split(/^## /m);
const rowsOf = (title: string): string[][] =>
  tableRows(chapters.find((text) => text.startsWith(title)) ?? "");

/** The first number in the second cell of the row that begins with `what`. */
function limitOf(title: string, what: string): number {
  const row = rowsOf(title).find(([first]) => first!.startsWith(what));
  return Number(/\d[\d,]*/.exec(row?.[1] ?? "")?.[0].replaceAll(",", ""));
}

describe("docs/limits.md", () => {
  it.each([
    ["Clients", "a request", FRAME_BYTES_MAX],
    ["Clients", "bytes that wait for a client", OUTPUT_BYTES_MAX],
    ["Clients", "results of one multiRead", MULTI_READ_BYTES_MAX],
    ["Clients", "identities of one connection", CONNECTION_IDS_MAX],
    ["Clients", "a TTL", TTL_MS_MAX],
    ["Clients", "epochs of an ensemble", EPOCH_MAX],
    ["Limits between servers", "election port: addresses", ADDRESS_BYTES_MAX],
    ["Limits between servers", "a notification", NOTIFICATION_BYTES_MAX],
    ["Limits between servers", "identities of a client", AUTHINFO_COUNT_MAX],
    ["Limits between servers", "bytes that wait for one learner", LEARNER_BYTES_MAX],
    ["The log", "warnings", SAME_LINES_MAX],
    ["The log", "what waits", WAITING_BYTES_MAX],
  ])("%s: %s", (title, what, limit) => {
    expect(limitOf(title, what)).toBe(limit);
  });

  it("tells those of the AdminServer", () => {
    expect(rowsOf("AdminServer").map(([, limit]) => limit)).toEqual([
      `${ADMIN_LIMITS_DEFAULT.headerBytesMax} bytes`,
      `${ADMIN_LIMITS_DEFAULT.bodyBytesMax} bytes`,
      String(ADMIN_LIMITS_DEFAULT.connectionsMax),
      `${ADMIN_LIMITS_DEFAULT.headerTimeoutMs / 1000} s`,
      `${ADMIN_LIMITS_DEFAULT.requestTimeoutMs / 1000} s`,
    ]);
  });
});
