// Python's readers split lines at U+0085, U+2028 and U+2029, which JSON allows unescaped.
import { expect, test } from "vitest";
import { jsonLinePieces } from "../../../src/base/json-line-pieces.ts";
import { jsonLine } from "../../../src/cli/views/view-context.ts";
import { EventFormatter } from "../../../src/http-api/event-formatter.ts";
import { ZXID_NONE } from "../../../src/protocol/zxid.ts";
import { formatJsonLine } from "../../../src/server/logging/json-line.ts";

const TEXT = "a\u0085b\u2028c\u2029d";
const event = {
  id: "1",
  kind: "created",
  path: "/a",
  zxid: ZXID_NONE,
  time: 0,
  stat: null,
  more: false,
} as const;

test.each<[string, (data: string) => string, string?]>([
  ["a line of history", (data) => [...jsonLinePieces({ data })].join("")],
  ["a long line of history", (data) => [...jsonLinePieces({ data, more: data.repeat(100_000) })].join("")],
  ["a command's result", (data) => jsonLine({ data })],
  [
    "an event",
    (data) => new EventFormatter().format({ ...event, data: Buffer.from(data) }).split("data: ")[1]!,
  ],
  [
    "a log record",
    (data) =>
      formatJsonLine({ level: "info", wallMs: 0, origin: "test", fields: { data }, message: data }, 1),
  ],
])("%s escapes the separators, and keeps the text", (_, format) => {
  const line = format(TEXT);
  expect(/[\u0085\u2028\u2029]/.test(line)).toBe(false);
  expect(JSON.parse(line).data).toBe(TEXT);
});
