import { onTestFinished } from "vitest";
import { painter } from "../../../src/cli/print/painter.ts";
import type { ShellOptions } from "../../../src/cli/shell/command.ts";
import { Shell } from "../../../src/cli/shell/shell.ts";
import type { Client, ClientState } from "../../../src/client/index.ts";

/** A client without a server, whose state the test sets. */
export function stubClient(methods: object = {}, state: ClientState = "connected") {
  const listeners: ((state: ClientState) => void)[] = [];
  const stub = {
    state,
    serverCount: 1,
    on: (_event: string, listener: (state: ClientState) => void) => listeners.push(listener),
    enter(next: ClientState): void {
      stub.state = next;
      for (const listener of listeners) listener(next);
    },
    close: async () => stub.enter("closed"),
    ...methods,
  };
  return stub as unknown as Client & Pick<typeof stub, "enter">;
}

/** A started shell on the clients that `open` returns. `run` resolves with the lines of both output streams. */
export function shellSession(open: ShellOptions["open"], isJson = false) {
  const printed: string[] = [];
  const print = (line: string) => void printed.push(line);
  const console = { out: print, err: print };
  const shell = new Shell({
    server: "a:1",
    timeoutMs: 600_000,
    isJson,
    console,
    paint: painter(false, {}),
    open,
  });
  shell.start();
  onTestFinished(() => shell.end());
  const run = (line: string, signal?: AbortSignal) => shell.line(line, signal).then(() => printed.splice(0));
  return { shell, run, printed };
}
