import { type Command, Option } from "commander";
import type { Terminal } from "../tools/toolkits/toolkit.ts";
import type { ListingOptions } from "./toolkits/entry-line.ts";
import type { SnapshotListingOptions } from "./toolkits/list-snapshot.ts";

const MOMENT = 'a zxid or a time, such as 0x1a, 2030-01-31T04:00:00Z, 04:00 or "10m ago"';

/** Adds `menagerie log`, `menagerie snapshot` and `menagerie toolkit`. */
export function addToolkits(program: Command, exit: (code: number) => never): void {
  const run = async (tool: (terminal: Terminal) => Promise<number> | number, { onlyPrints = true } = {}) => {
    const { onTerminal } = await import("./toolkits/terminal.ts");
    exit(await onTerminal(tool, onlyPrints));
  };

  program
    .command("log")
    .description("print the operations in transaction logs, without a server")
    .argument("<places...>", "log files, or a data directory for all its logs")
    .option("--path <path>", "only operations on this znode and below it")
    .option("--session <id>", "only operations of this session")
    .option("--from <moment>", `only operations at or after ${MOMENT}`)
    .option("--to <moment>", "only operations at or before a zxid or a time")
    .option("--json", "print one JSON object a line")
    .action(async (places: string[], options: ListingOptions) => {
      const { listLog } = await import("./toolkits/list-log.ts");
      await run((terminal) => listLog(places, options, terminal));
    });

  program
    .command("snapshot")
    .description("print the znodes in a snapshot, without a server")
    .argument("<place>", "a snapshot file, or a data directory for its newest snapshot")
    .option("--path <path>", "only this znode and those below it")
    .option("--session <id>", "only the ephemeral znodes of this session")
    .option("--from <moment>", `only znodes last modified at or after ${MOMENT}`)
    .option("--to <moment>", "only znodes last modified at or before a zxid or a time")
    .option("--data", "also print the data")
    .addOption(
      new Option("--sessions", "print the sessions instead of the znodes").conflicts([
        "path",
        "from",
        "to",
        "data",
      ]),
    )
    .option("--json", "print one JSON object a line, with the data")
    .action(async (place: string, options: SnapshotListingOptions) => {
      const { listSnapshot } = await import("./toolkits/list-snapshot.ts");
      await run((terminal) => listSnapshot(place, options, terminal));
    });

  program
    .command("toolkit")
    .description("run one of Apache's toolkits by its name, such as zkTxnLogToolkit")
    .allowUnknownOption()
    .passThroughOptions()
    .helpOption(false)
    .argument("[words...]")
    .action(async (args: string[]) => {
      const { runToolkit } = await import("../tools/toolkits/toolkits.ts");
      await run((terminal) => runToolkit(args, terminal), { onlyPrints: false });
    });
}
