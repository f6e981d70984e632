import { expect, it } from "vitest";
import { ADMIN_LIMITS_DEFAULT } from "../../src/admin/http/limits.ts";
import { WAITING_BYTES_MAX } from "../../src/cli/process/log-output.ts";
import { CONNECTION_IDS_MAX } from "../../src/core/auth/auth-scheme.ts";
import { MULTI_READ_BYTES_MAX } from "../../src/core/operations/multi-read.ts";
import { ADDRESS_BYTES_MAX, NOTIFICATION_BYTES_MAX } from "../../src/protocol/election-wire.ts";
import { TTL_MS_MAX } from "../../src/protocol/ephemeral-owner.ts";
import { OUTPUT_BYTES_MAX } from "../../src/protocol/flow-control.ts";
import { FRAME_BYTES_MAX } from "../../src/protocol/frame.ts";
import { DEPTH_MAX } from "../../src/protocol/path.ts";
import { AUTHINFO_COUNT_MAX } from "../../src/protocol/quorum-stream.ts";
import { EPOCH_MAX } from "../../src/protocol/zxid.ts";
import { SAME_LINES_MAX } from "../../src/server/logging/flood-limit.ts";
import { readDocs, tableRows } from "../support/repository/generated-section.ts";

const { headerBytesMax, bodyBytesMax, connectionsMax, headerTimeoutMs, requestTimeoutMs } =
  ADMIN_LIMITS_DEFAULT;

/** The pages mark the row of each limit with `<!-- NAME -->`, and give timeouts in seconds. */
const LIMITS = {
  FRAME_BYTES_MAX,
  OUTPUT_BYTES_MAX,
  MULTI_READ_BYTES_MAX,
  CONNECTION_IDS_MAX,
  TTL_MS_MAX,
  EPOCH_MAX,
  DEPTH_MAX,
  ADDRESS_BYTES_MAX,
  NOTIFICATION_BYTES_MAX,
  AUTHINFO_COUNT_MAX,
  SAME_LINES_MAX,
  WAITING_BYTES_MAX,
  headerBytesMax,
  bodyBytesMax,
  connectionsMax,
  headerTimeoutMs: headerTimeoutMs / 1000,
  requestTimeoutMs: requestTimeoutMs / 1000,
};

const rows = ["reference/limits.md", "internals/zab.md"].flatMap((page) => tableRows(readDocs(page)));

it.each(Object.entries(LIMITS))("the manual states the value of %s", (name, limit) => {
  const row = rows.find(([what]) => what!.includes(`<!-- ${name} -->`));
  expect(Number(/\d[\d,]*/.exec(row?.[1] ?? "")?.[0].replaceAll(",", ""))).toBe(limit);
});
