import type { GapEvent, WatchEvent } from "../../../../client/types.ts";
import { zxidToHex } from "../../../../protocol/zxid.ts";
import { CliError } from "../../../frame/cli-error.ts";
import { checkPath } from "../../../frame/path-check.ts";
import { dataJson, dataText } from "../../../print/data-text.ts";
import type { CommandContext, ShellCommand } from "../../command.ts";

/**
 * `watch [-1] [-d] [-n count] path`: prints every change of a subtree as it happens, until Ctrl-C or `count` changes.
 */
export const watch: ShellCommand = {
  options: {
    rows: [
      { name: "1", description: "this znode only, not what is below it" },
      { name: "d", description: "print the new data too" },
      { name: "n", description: "stop after this many changes", hasValue: true },
    ],
  },
  argsMin: 1,
  argsMax: 1,
  async run(args, context) {
    const path = checkPath(args.args[0]!);
    const count = readCount(args.value("n"));
    const mode = args.has("1") ? "persistent" : "persistent-recursive";
    const found = await context.client.watch(path, { mode, signal: context.signal });
    let seen = 0;
    try {
      for await (const event of found) {
        await show(event, args.has("d"), context);
        if (++seen >= count) break;
      }
    } finally {
      await found.close();
    }
    if (seen < count && !context.signal.aborted)
      throw new CliError("The watch has stopped because the session has ended");
    return undefined;
  },
};

function readCount(text: string | undefined): number {
  if (text === undefined) return Number.POSITIVE_INFINITY;
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new CliError(`-n must be a number of changes, not "${text}"`);
  return Number(text);
}

async function show(event: WatchEvent | GapEvent, withData: boolean, context: CommandContext): Promise<void> {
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
  const { type, path, zxid } = event;
  const data = withData && type !== "deleted" ? await readData(context, path) : undefined;
  const paint = type === "created" ? green : type === "deleted" ? red : yellow;
  const suffix = `${zxid === undefined ? "" : dim(` zxid 0x${zxidToHex(zxid)}`)}`;
  context.out(
    `${time} ${paint(type.padEnd(16))} ${path}${data === undefined ? "" : ` ${dataText(data)}`}${suffix}`,
  );
  context.emit({
    time: at.toISOString(),
    type,
    path,
    ...(zxid === undefined ? {} : { zxid: `0x${zxidToHex(zxid)}` }),
    ...(data === undefined ? {} : dataJson(data)),
  });
}

/** Reads a znode's data. Resolves with undefined if that fails, for example because it was deleted or is protected. */
async function readData({ client }: CommandContext, path: string): Promise<Uint8Array | null | undefined> {
  return client.get(path).then(
    ({ data }) => data,
    () => undefined,
  );
}
