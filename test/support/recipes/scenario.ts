import { it } from "vitest";
import type { ConnectOptions } from "../../../src/client/index.ts";
import { runScript } from "./actor.ts";
import { TappedServer } from "./contract/tapped-server.ts";

export type Process = ReturnType<TappedServer["connect"]>;

/** Declares a test of two processes on virtual time. `options` are those of the first one's client. */
export function scenario(
  name: string,
  script: (a: Process, b: Process) => Promise<unknown>,
  options?: ConnectOptions,
): void {
  it(name, async () => {
    const server = new TappedServer();
    await runScript(server.clock, 400_000, script(server.connect("a", options), server.connect("b")));
  });
}
