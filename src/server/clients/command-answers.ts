import { Buffer } from "node:buffer";
import type { AdminView } from "../../admin/admin-view.ts";
import { credentialsOf } from "../../admin/caller-credentials.ts";
import { argumentBytesOf, runFourLetterWord } from "../../admin/four-letter-words/run-four-letter-word.ts";
import { whitelistOf } from "../../admin/four-letter-words/whitelist.ts";
import { fourLetterWordOf } from "../../admin/four-letter-words/word-table.ts";
import { listedMembers } from "../../admin/listed-members.ts";
import type { Log, Timer } from "../../base/ports.ts";
import type { Config } from "../../config/config.ts";
import { parseMembershipText } from "../../core/quorum/membership-text.ts";
import { ADMIN_WORD, type EnsembleListing } from "../../protocol/admin-location.ts";
import type { FourLetterWordParser } from "../../transport/client-connection.ts";
import type { AdminEndpoint } from "./admin-endpoint.ts";
import type { CommandHandler } from "./gateway.ts";

const ADMIN_CODE = Buffer.from(ADMIN_WORD).readInt32BE();

export interface CommandAnswersOptions {
  readonly adminEndpoint: AdminEndpoint;
  readonly config: Config;
  readonly view: AdminView;
  readonly timer: Timer;
  readonly log: Log;
  /** Counts a four-letter word that was received on a connection, or a part of its response that was sent. */
  readonly count: (connection: number, packets: "packetsReceived" | "packetsSent") => void;
}

/** Returns the functions with which the client port recognises and answers four-letter words. */
export function commandAnswers(options: CommandAnswersOptions): {
  readonly words: FourLetterWordParser;
  readonly answer: CommandHandler;
} {
  const { config, view, timer, log, count, adminEndpoint } = options;
  const whitelist = whitelistOf(config.admin.fourLetterWords, config.requests.hasReadOnlyMode);
  const nextTurn = (): Promise<void> => new Promise((resolve) => timer.soon(resolve));
  return {
    words: {
      wordOf: (code) => (code === ADMIN_CODE ? ADMIN_WORD : fourLetterWordOf(code)),
      argumentBytesOf: (word) => argumentBytesOf(word, whitelist),
    },
    async answer(word, argument, connection) {
      count(connection.id, "packetsReceived");
      const write = (chunk: string): Promise<void> | undefined => {
        count(connection.id, "packetsSent");
        return connection.sendPart(Buffer.from(chunk, "utf8"));
      };
      const caller = credentialsOf({ address: connection.peerAddress, encryption: connection.encryption });
      try {
        // The command line depends on this word as zkServer.sh does on `srvr`, so the whitelist does not apply.
        if (word === ADMIN_WORD)
          await write(`${JSON.stringify({ ...adminEndpoint.location, ...listingOf(view) })}\n`);
        else await runFourLetterWord(word, argument, view, { whitelist, nextTurn, caller }, write);
      } catch (error) {
        log.error(
          { word, connection: connection.id },
          `four-letter word failed: ${(error as Error).message}`,
        );
      }
    },
  };
}

function listingOf(view: AdminView): EnsembleListing {
  const lines = view.quorum()?.membership;
  if (lines === undefined) return { members: [] };
  const { servers } = parseMembershipText(lines.join("\n"), {
    allowsSeveralAddresses: true,
    hasOracle: false,
  });
  return { serverId: view.configuration().serverId, members: listedMembers(servers) };
}
