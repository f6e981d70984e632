import { connect } from "node:net";
import { clearTimeout, setTimeout } from "../../base/real-time.ts";
import type { DialOptions } from "./dial-options.ts";
import { dial } from "./dialer.ts";

/**
 * Sends one four-letter word and resolves with the whole response, as UTF-8. Connecting and each pause between two
 * pieces of the response may take `timeoutMs`.
 *
 * @throws the system's error (`ECONNREFUSED`, `ENOTFOUND`, …), or an Error with code `ETIMEDOUT`
 */
export function sendFourLetterWord(
  host: string,
  port: number,
  word: string,
  timeoutMs: number,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const pieces: Buffer[] = [];
    const socket = connect({ host, port });
    socket.setTimeout(timeoutMs, () => socket.destroy(timeoutError({ host, port }, timeoutMs)));
    socket.once("connect", () => socket.end(word));
    socket.on("data", (piece: Buffer) => pieces.push(piece));
    socket.once("error", reject);
    socket.once("close", () => resolve(Buffer.concat(pieces).toString("utf8")));
  });
}

/**
 * The same without a half-close, and over TLS if `to` has it. The whole exchange may take `timeoutMs`.
 * @throws Error that says why there is no response
 */
export function queryOverTls(to: DialOptions, word: string, timeoutMs: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const pieces: Buffer[] = [];
    const timeout = setTimeout(() => {
      link.close();
      reject(timeoutError(to, timeoutMs));
    }, timeoutMs);
    const link = dial(to, {
      opened: () => link.write(Buffer.from(word)),
      received: (piece) => pieces.push(Buffer.from(piece)),
      closed({ kind, message }) {
        clearTimeout(timeout);
        if (kind === "lost") resolve(Buffer.concat(pieces).toString("utf8"));
        else if (kind === "timeout") reject(timeoutError(to, timeoutMs));
        else reject(new Error(`${to.host}:${to.port} ${message}`));
      },
    });
  });
}

function timeoutError({ host, port }: Pick<DialOptions, "host" | "port">, timeoutMs: number): Error {
  return Object.assign(new Error(`no answer from ${host}:${port} within ${timeoutMs} ms`), {
    code: "ETIMEDOUT",
  });
}
