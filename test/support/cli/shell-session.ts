import { EventEmitter } from "node:events";
import { onTestFinished } from "vitest";
import { painter } from "../../../src/cli/print/painter.ts";
import type { ShellOptions } from "../../../src/cli/shell/command.ts";
import { Shell } from "../../../src/cli/shell/shell.ts";
import type { Client, ClientState } from "../../../src/client/index.ts";
import { idleClient } from "../clients/idle-client.ts";
import type { Overrides } from "../override.ts";
import { override } from "../override.ts";

/** A client without a server, whose state the test sets. */
export function stubClient(methods: Overrides<Client> = {}, state: ClientState = "connected") {
  const events = new EventEmitter();
  const client = idleClient({
    state,
    on: (event, listener) => events.on(event, listener),
    close: async () => enter("closed"),
    ...methods,
  });
  function enter(next: ClientState): void {
    override(client, { state: next });
    events.emit("state", next);
  }
  return Object.assign(client, { enter });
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
