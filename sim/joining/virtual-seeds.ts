import { createHash } from "node:crypto";
import type { Network, Rng } from "../../src/base/ports.ts";
import { Client } from "../../src/client/client.ts";
import { parseConnectString } from "../../src/client/connect-string.ts";
import { openClient } from "../../src/client/open-client.ts";
import { resolveOptions } from "../../src/client/options.ts";
import type { SeedAccess } from "../../src/server/joining/join-context.ts";
import { dialOn } from "../virtual/virtual-client-port.ts";
import type { VirtualProcess } from "../virtual/virtual-process.ts";

const SILENT = { debug() {}, info() {}, warn() {} };

/** Connects to client ports over the simulated network, with the production client. */
export function virtualSeeds(network: Network, process: VirtualProcess, rng: Rng): SeedAccess {
  const dial = dialOn(network);
  return {
    status: (seed, timeoutMs) =>
      new Promise((resolve, reject) => {
        let answer = "";
        const cancel = process.after(timeoutMs, () => {
          link.close();
          reject(new Error("no answer"));
        });
        const link = dial(parseConnectString(seed).servers[0]!, {
          opened: () => link.write(Buffer.from("srvr")),
          received(bytes) {
            answer += Buffer.from(bytes).toString();
          },
          closed({ kind, message }) {
            cancel();
            if (kind === "lost") resolve(answer);
            else reject(new Error(message));
          },
        });
      }),
    connect(seeds, timeoutMs) {
      const options = resolveOptions({
        sessionTimeoutMs: timeoutMs,
        connectDeadlineMs: timeoutMs,
        requestDeadlineMs: timeoutMs,
        afterExpiry: "end",
      });
      const md5 = (bytes: Uint8Array) => createHash("md5").update(bytes).digest();
      const ports = { clock: process, timer: process, rng, log: SILENT, dial, md5 };
      return openClient(new Client(parseConnectString(seeds.join()), options, ports), options);
    },
  };
}
