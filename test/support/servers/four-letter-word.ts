import { connect } from "node:net";
import { type ConnectionOptions, connect as connectTls } from "node:tls";

/**
 * Sends a four-letter word and returns the whole response. Rejects if nothing listens or the server is silent for
 * `timeoutMs`, because Apache never responds on a connection that arrives during startup.
 */
export function fourLetterWord(
  port: number,
  word: string | Uint8Array,
  timeoutMs = 10_000,
  host = "127.0.0.1",
  tls?: ConnectionOptions,
): Promise<string> {
  return new Promise((resolveAnswer, reject) => {
    const socket = tls === undefined ? connect(port, host) : connectTls(port, host, tls);
    socket.setTimeout(timeoutMs, () => socket.destroy(new Error(`no answer from port ${port}`)));
    let answer = "";
    socket.setEncoding("utf8");
    socket.on("connect", () => socket.write(word));
    socket.on("data", (chunk: string) => {
      answer += chunk;
    });
    socket.on("error", reject);
    socket.on("close", () => resolveAnswer(answer));
  });
}
