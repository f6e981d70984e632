import { Buffer } from "node:buffer";
import { NOT_SERVING } from "../admin/not-serving.ts";
import type { Clock, Timer } from "../base/ports.ts";
import type { ClientConnection } from "../transport/client-port/client-connection.ts";
import type { FourLetterWordParser } from "../transport/client-port/client-greeting.ts";
import { type ProxyStatus, srvrText } from "./proxy-status.ts";
import type { ServerDialer } from "./server-dialer.ts";
import type { ServerPool } from "./server-pool.ts";

/** How long a server and a client together may take for a word that the proxy passes on. */
const FORWARD_MS = 30_000;

/** Any four small letters are a word, because as a length they would exceed 1.5 GiB. */
export const WORDS: FourLetterWordParser = {
  wordOf(code) {
    if (code < 0x6161_6161) return undefined;
    const word = String.fromCharCode(code >>> 24, (code >>> 16) & 0xff, (code >>> 8) & 0xff, code & 0xff);
    return /^[a-z]{4}$/.test(word) ? word : undefined;
  },
  argumentBytesOf: (word) => (word === "stmk" ? 8 : 0),
};

/** What the four-letter words need from the proxy. */
export interface WordContext {
  readonly pool: Pick<ServerPool, "rotation" | "has">;
  readonly dialer: ServerDialer;
  readonly clock: Clock;
  readonly timer: Timer;
  status(): ProxyStatus;
}

/** Responds to `ruok`, `srvr` and `isro` for the proxy itself, and passes any other word on to a server. */
export function respondToWord(
  context: WordContext,
  client: ClientConnection,
  word: string,
  argument: Buffer,
): void {
  const reply = ownReply(context, word);
  if (reply === undefined) forward(context, client, Buffer.concat([Buffer.from(word), argument]));
  else client.send(Buffer.from(reply), true);
}

function ownReply(context: WordContext, word: string): string | undefined {
  if (word === "srvr") return srvrText(context.status());
  if (word === "ruok") return context.status().isReady ? "imok" : `${NOT_SERVING}\n`;
  if (word === "isro")
    return context.pool.has("serving") ? "rw" : context.pool.has("readOnly") ? "ro" : "null";
  return undefined;
}

function forward(
  { pool, dialer, clock, timer }: WordContext,
  client: ClientConnection,
  command: Buffer,
): void {
  let hasReply = false;
  const end = (): void => {
    client.send(Buffer.from(hasReply ? "" : `${NOT_SERVING}\n`), true);
  };
  const [server] = pool.rotation(clock.now().elapsedMs);
  if (server === undefined) {
    end();
    return;
  }
  const cancel = timer.after(FORWARD_MS, () => {
    link.close();
    end();
  });
  const link = dialer.dial(server, {
    opened: () => link.write(command),
    received(bytes) {
      hasReply = true;
      const taken = client.sendPart(Buffer.from(bytes));
      if (taken === undefined) return;
      link.pause();
      void taken.then(() => link.resume());
    },
    closed() {
      cancel();
      end();
    },
  });
}
