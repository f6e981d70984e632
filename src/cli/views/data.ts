import { isUtf8 } from "node:buffer";
import { dataJson } from "../../actions/znode-values.ts";
import type { WatchableOptions } from "../../client/call-options.ts";
import { terminalSafeText } from "../print/data-text.ts";
import { hexDump } from "../print/hex-dump.ts";
import { statJson, statLines } from "../print/stat-text.ts";
import { CallFailure } from "../session/failure.ts";
import type { ViewContext } from "./view-context.ts";

export interface DataOptions extends Pick<WatchableOptions, "watch" | "linearizable"> {
  readonly stat?: boolean | undefined;
  readonly base64?: boolean | undefined;
  readonly hex?: boolean | undefined;
  readonly raw?: boolean | undefined;
}

/** Prints a znode's data. Text gains a line break, and binary data reaches a pipe unchanged. */
export async function showData(path: string, options: DataOptions, context: ViewContext): Promise<object> {
  const { client, out, outBytes, paint } = context;
  const { data, stat } = await client.get(path, { watch: options.watch, linearizable: options.linearizable });
  // The shell, which has no `outBytes`, stays as silent as Apache's.
  if (options.hex && options.base64 && outBytes !== undefined)
    context.err("Warning: --base64 has no effect together with --hex.");
  const format = options.hex ? hexDump : options.base64 ? base64 : undefined;
  if (format !== undefined) out(format(data ?? Buffer.from("null")));
  else if (outBytes !== undefined && (options.raw || (!paint.isTerminal && isBinary(data)))) {
    outBytes(data ?? new Uint8Array(0));
    if (options.stat) out("");
  } else out(terminalSafeText(data, paint));
  if (options.stat) for (const line of statLines(stat)) out(line);
  return { path, ...dataJson(data), stat: statJson(stat) };
}

/** Prints a znode's Stat. A watch is set even if the znode does not exist. */
export async function showStat(
  path: string,
  options: WatchableOptions,
  { client, out }: ViewContext,
): Promise<object> {
  const stat = await client.exists(path, options);
  if (stat === null) throw new CallFailure("NONODE", path);
  for (const line of statLines(stat)) out(line);
  return { path, stat: statJson(stat) };
}

function base64(data: Uint8Array): string {
  return data.toBase64();
}

/** Short binary values are often valid UTF-8, but then they have control characters that no text has. */
function isBinary(data: Uint8Array | null): boolean {
  return (
    data !== null && (!isUtf8(data) || data.some((byte) => byte < 0x20 && !TEXT_CONTROLS.includes(byte)))
  );
}

const TEXT_CONTROLS: readonly number[] = [0x09, 0x0a, 0x0d];
