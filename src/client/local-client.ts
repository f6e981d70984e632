import { createHash, randomBytes, randomInt } from "node:crypto";
import type { Duplex } from "node:stream";
import { clearTimeout, nextTick, performance, setImmediate, setTimeout, wallMs } from "../base/real-time.ts";
import type { ClientLink, ClientLinkHandler } from "./client-ports.ts";
import { Client, type ConnectOptions, parseConnectString } from "./index.ts";
import { resolveOptions } from "./options.ts";

/** The ordinary client, over in-process connections that `open` creates. */
export function localClient(open: () => Duplex, options: ConnectOptions): Client {
  // No other server could have the data that this one lacks, so there is nothing to wait for.
  const resolved = resolveOptions({ afterRollback: "expire", ...options });
  // The address is never dialled. It only appears in the client's messages.
  return new Client(parseConnectString("this-server"), resolved, {
    clock: { now: () => ({ elapsedMs: performance.now(), wallMs: wallMs() }) },
    timer: {
      after(delayMs, callback) {
        const timeout = setTimeout(callback, Math.min(delayMs, 0x7fff_ffff));
        return () => clearTimeout(timeout);
      },
      soon: (callback) => nextTick(callback),
    },
    rng: {
      uint32: () => randomInt(2 ** 32),
      below: (bound) => Math.floor(Math.random() * bound),
      bytes: randomBytes,
    },
    log: { debug() {}, info() {}, warn() {} },
    md5: (bytes) => createHash("md5").update(bytes).digest(),
    preventsMoves: true,
    dial: (_address, handler) => linkOver(open, handler),
  });
}

function linkOver(open: () => Duplex, handler: ClientLinkHandler): ClientLink {
  let stream: Duplex | undefined;
  let isClosed = false;
  const fail = (kind: "refused" | "lost", message: string): void => {
    stream?.destroy();
    if (isClosed) return;
    isClosed = true;
    handler.closed({ kind, message });
  };
  // The client expects no event before `dial` has returned.
  setImmediate(() => {
    if (isClosed) return;
    try {
      stream = open();
    } catch (error) {
      fail("refused", (error as Error).message);
      return;
    }
    stream.on("data", (bytes: Buffer) => isClosed || handler.received(bytes));
    for (const event of ["error", "end", "close"])
      stream.on(event, () => fail("lost", "the server closed the connection"));
    handler.opened();
  });
  return {
    write: (bytes) => void stream?.write(bytes),
    close() {
      isClosed = true;
      stream?.end();
    },
  };
}
