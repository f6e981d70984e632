import { processOutput } from "./print/output.ts";
import { ignoreDebugSignal } from "./process/debug-signal.ts";
import { endOnSignalsAsProcessOne } from "./process/end-on-signal.ts";

/**
 * The entry point of `zkServer` and `bin/zkServer.sh`. If the arguments include the name of Apache's main class, it
 * runs the server itself. Otherwise it runs a subcommand of the script. After `start-foreground`, that name is only
 * there for the process list.
 */
async function main(args: readonly string[]): Promise<number> {
  const mainClass = args.findIndex((arg) => arg.startsWith("org.apache.zookeeper.server."));
  if (mainClass >= 0 && args[0] !== "start-foreground") {
    const { runServer } = await import("./commands/servers/run-server.ts");
    return runServer(args.slice(0, mainClass), args.slice(mainClass + 1), processOutput);
  }
  const { callZkServer } = await import("./commands/servers/zk-server-call.ts");
  return callZkServer(args, process.env, processOutput);
}

ignoreDebugSignal();
endOnSignalsAsProcessOne();
process.exit(await main(process.argv.slice(2)));
