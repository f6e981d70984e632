import { PROGRAM } from "./definitions/index.ts";
import { runCommandLine } from "./frame/run-command-line.ts";
import { processOutput } from "./print/output.ts";
import { ignoreDebugSignal } from "./process/debug-signal.ts";
import { endOnSignalsAsProcessOne, stopSignals } from "./process/end-on-signal.ts";
import { guardMemory } from "./process/memory-guard.ts";
import { statStream } from "./process/stat-stream.ts";

ignoreDebugSignal();
endOnSignalsAsProcessOne();
guardMemory(process.argv.slice(2));
// Any command can run for long, so all of them respect nohup.
stopSignals(process.env);

// A release may be installed while these run. A server pins its code itself.
if (["dashboard", "migrate", "rollout"].includes(process.argv[2] ?? ""))
  (await import("./process/pin-code.ts")).pinCode();

/** The `menagerie` program. It exits at once, so that a handle that a command left open cannot keep it alive. */
process.exit(
  await runCommandLine(PROGRAM, process.argv.slice(2), {
    variables: process.env,
    output: processOutput,
    prompt: async () => (await import("./frame/terminal-prompt.ts")).terminalPrompt(),
    readInput: async () => (await import("./frame/read-input.ts")).readInputStream(process.stdin),
    isInputRedirected: () => process.stderr.isTTY && statStream(0)?.isCharacterDevice() === false,
  }),
);
