import { onTestFinished } from "vitest";
import { checkMoveInvariants } from "../../../sim/observe/move-invariants.ts";
import { startProxy } from "../../../src/cli/commands/proxy.ts";
import { PROXY_DEFAULTS, type ProxyFlags } from "../../../src/cli/frame/proxy-flags.ts";
import { WireClient } from "../clients/wire-client.ts";
import { RecordedLog } from "./test-server.ts";

/** Starts a proxy in this process, with the flags of `menagerie proxy`. It is stopped after the test. */
export async function inProcessProxy(server: string, flags: Partial<ProxyFlags> = {}) {
  checkMoveInvariants();
  const log = new RecordedLog();
  const defaults = { ...PROXY_DEFAULTS, listen: "127.0.0.1:0", logFormat: "text", stopTimeout: 0 } as const;
  const running = await startProxy({ ...defaults, server, ...flags }, {}, log);
  onTestFinished(running.stop);
  const { port } = running.proxy;
  return {
    ...running,
    port,
    log,
    word: (word: string) => WireClient.command(port, word),
    async connect(...args: [] | [Parameters<typeof WireClient.connect>[1]]) {
      const client = await WireClient.connect(port, ...args);
      onTestFinished(() => client.destroy());
      return client;
    },
  };
}
