import { dataJson } from "../../actions/znode-values.ts";
import type { GapEvent, WatchEvent } from "../../client/types.ts";
import { isCode } from "../../protocol/is-code.ts";
import { zxidText } from "../../protocol/zxid.ts";
import { CliError } from "../frame/cli-error.ts";
import { terminalSafeText } from "../print/data-text.ts";
import type { ViewContext } from "./view-context.ts";

export interface WatchViewOptions {
  readonly recursive?: boolean | undefined;
  readonly data?: boolean | undefined;
  readonly count?: number | undefined;
}

/** Prints every change of a znode or a subtree as it happens, until Ctrl-C or `count` changes. */
export async function showChanges(
  path: string,
  { recursive, data = false, count = Number.POSITIVE_INFINITY }: WatchViewOptions,
  context: ViewContext,
): Promise<void> {
  const mode = recursive ? "persistent-recursive" : "persistent";
  // A server accepts a watch on a znode that the client may not read, and then withholds its events.
  await context.client.exists(path).catch((error: unknown) => {
    if (!isCode(error, "NOAUTH")) throw error;
    context.err(`Warning: you may not read ${path}, so its changes are not shown.`);
  });
  const found = await context.client.watch(path, { mode, signal: context.signal });
  let seen = 0;
  try {
    for await (const event of found) {
      await show(event, data, context);
      if (++seen >= count) break;
    }
  } finally {
    await found.close();
  }
  if (seen < count && !context.signal.aborted)
    throw new CliError("The watch has stopped because the session has ended");
}

async function show(event: WatchEvent | GapEvent, withData: boolean, context: ViewContext): Promise<void> {
  const at = new Date();
  const { dim, green, red, yellow } = context.paint;
  const time = dim(at.toTimeString().slice(0, 8));
  if (event.type === "gap") {
    context.out(
      `${time} ${yellow("gap".padEnd(16))} ${event.path} changes may have been missed (${event.reason})`,
    );
    context.emit({ time: at.toISOString(), type: "gap", path: event.path, reason: event.reason });
    return;
  }
  const { type, path } = event;
  const zxid = event.zxid === undefined ? undefined : zxidText(event.zxid);
  const data = withData && type !== "deleted" ? await readData(context, path) : undefined;
  const paint = type === "created" ? green : type === "deleted" ? red : yellow;
  const suffix = zxid === undefined ? "" : dim(` zxid ${zxid}`);
  context.out(
    `${time} ${paint(type.padEnd(16))} ${path}${data === undefined ? "" : ` ${terminalSafeText(data, context.paint)}`}${suffix}`,
  );
  context.emit({ time: at.toISOString(), type, path, zxid, ...(data !== undefined && dataJson(data)) });
}

/** Reads a znode's data. Resolves with undefined if that fails, for example because it was deleted or is protected. */
async function readData({ client }: ViewContext, path: string): Promise<Uint8Array | null | undefined> {
  return client.get(path).then(
    ({ data }) => data,
    () => undefined,
  );
}
