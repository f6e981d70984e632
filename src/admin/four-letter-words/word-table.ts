import { zxidToHex } from "../../protocol/zxid.ts";
import { conf } from "./conf.ts";
import { fullConnectionLine } from "./connection-line.ts";
import { dump } from "./dump.ts";
import { mntr, mntrSafety } from "./mntr.ts";
import { srvr, srvrSafety, stat } from "./server-statistics.ts";
import { gtmk, stmk } from "./trace-mask.ts";
import { wchc, wchp, wchs } from "./watches.ts";
import type { FourLetterWord } from "./word.ts";

/**
 * All four-letter words (operations 1.4). One with a longer response has its own file. The doc comment of each row is
 * its description in docs/reference/admin-commands.md.
 */
export const FOUR_LETTER_WORDS = {
  /** The current settings and directory sizes. A member of an ensemble adds its limits, ports and members. */
  conf: { whileNotServing: "line", respond: conf },
  /** [One line for each connection](#fields-of-cons). */
  cons: {
    whileNotServing: "line",
    *respond(view) {
      for (const connection of view.connections()) yield `${fullConnectionLine(connection)}\n`;
      yield "\n";
    },
  },
  /** Resets the statistics of every connection. */
  crst: {
    whileNotServing: "line",
    respond(view) {
      view.resetConnectionStatistics();
      return ["Connection stats reset.\n"];
    },
  },
  /** The sizes of the data and log directories in bytes. */
  dirs: {
    whileNotServing: "line",
    async respond(view) {
      const sizes = await view.directorySizes();
      return [`datadir_size: ${sizes.dataDirBytes}\n`, `logdir_size: ${sizes.dataLogDirBytes}\n`];
    },
  },
  /** Sessions, their ephemeral znodes, and connections. Only the leader knows when sessions expire. */
  dump: { whileNotServing: "line", respond: dump },
  /** The environment. The `java.*` keys describe Node.js, or are `<NA>`. */
  envi: {
    whileNotServing: "responds",
    *respond(view) {
      yield "Environment:\n";
      for (const [key, value] of view.environment()) yield `${key}=${value}\n`;
    },
  },
  /** The trace mask. */
  gtmk: { whileNotServing: "responds", respond: gtmk },
  /** Digests of the tree at the most recent zxids that are divisible by 128. */
  hash: {
    whileNotServing: "bare",
    *respond(view) {
      for (const { zxid, digest } of view.digestLog()) yield `${zxidToHex(zxid)}: ${digest.toBigInt()}\n`;
    },
  },
  /** `rw`, `ro`, or `null` if the server is not serving. */
  isro: {
    whileNotServing: "responds",
    respond(view) {
      if (!view.isServing()) return ["null"];
      return [view.serverState() === "read-only" ? "ro" : "rw"];
    },
  },
  /** All [metrics](metrics.md) in a fixed order, each as `zk_NAME`, a tab and the value. */
  mntr: { whileNotServing: "line", respond: mntr, appendix: mntrSafety },
  /** `imok`, even without a quorum, so it is not a useful health check. */
  ruok: { whileNotServing: "responds", respond: () => ["imok"] },
  /** Resets latencies, packet counts, counters, summaries and proposal sizes. */
  srst: {
    whileNotServing: "line",
    respond(view) {
      view.resetServerStatistics();
      return ["Server stats reset.\n"];
    },
  },
  /** Version, latency, packets, connections, zxid, mode and znode count. A leader adds proposal sizes. */
  srvr: { whileNotServing: "line", respond: srvr, appendix: srvrSafety },
  /** The output of `srvr`, and a short line for each connection. */
  stat: { whileNotServing: "line", respond: stat, appendix: srvrSafety },
  /** Sets the trace mask to the 8 big-endian bytes that follow the command, and returns it. */
  stmk: { whileNotServing: "responds", argumentBytes: 8, respond: stmk },
  /** The paths that each session watches, excluding child watches. */
  wchc: { whileNotServing: "line", respond: wchc },
  /** The sessions that watch each path, excluding child watches. */
  wchp: { whileNotServing: "line", respond: wchp },
  /** The number of watching connections, watched paths and watches, excluding child watches. */
  wchs: { whileNotServing: "line", respond: wchs },
} as const satisfies Record<string, FourLetterWord>;

export type WordName = keyof typeof FOUR_LETTER_WORDS;

/**
 * What the telnet program sends when it closes a connection (`ff f4 ff fd`). Apache treats it as a word of this name
 * that does nothing.
 */
export const TELNET_CLOSE = "telnet close";

const WORDS_BY_CODE: ReadonlyMap<number, string> = new Map<number, string>([
  ...Object.keys(FOUR_LETTER_WORDS).map((word) => [codeOf(word), word] as const),
  [0xfff4fffd | 0, TELNET_CLOSE],
]);

/**
 * Returns the word that the first four bytes of a connection spell, or undefined if they are a frame length. The bytes
 * are given as a big-endian signed 32-bit integer.
 */
export function fourLetterWordOf(code: number): string | undefined {
  return WORDS_BY_CODE.get(code);
}

function codeOf(word: string): number {
  return [...word].reduce((code, letter) => (code << 8) | letter.charCodeAt(0), 0);
}
