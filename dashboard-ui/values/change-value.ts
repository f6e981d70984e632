import { textStart } from "../../src/base/shortened.ts";
import type { ZnodeChange } from "../../src/dashboard/shared/api.ts";
import { hbaseFields } from "../../src/monitor/applications/hbase-values.ts";
import { fromBase64 } from "./bytes.ts";
import { bytes } from "./format.ts";

const CHARS_MAX = 120;

/** The value of a change on one line. Empty if the change has none. */
export function changeValueText({ path, value }: ZnodeChange): string {
  if (value === undefined) return "";
  const start = fromBase64(value.start);
  const isCut = value.length > start.length;
  const decoded = isCut
    ? undefined
    : hbaseFields(path, start)
        ?.map(([name, text]) => `${name}: ${text}`)
        .join(", ");
  // With `stream`, a character that the cut has split is left out.
  const text = decoded ?? new TextDecoder().decode(start, { stream: isCut });
  if (decoded === undefined && (text.includes("\ufffd") || start.some((byte) => byte < 7)))
    return `(binary, ${bytes(value.length)})`;
  const line = text.replace(/\s+/g, " ");
  return isCut || line.length > CHARS_MAX ? `${textStart(line, CHARS_MAX)}…` : line;
}
