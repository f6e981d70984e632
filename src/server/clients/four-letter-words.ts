import { Buffer } from "node:buffer";
import type { AdminView } from "../../admin/admin-view.ts";
import { credentialsOf } from "../../admin/caller-credentials.ts";
import { argumentBytesOf, runFourLetterWord } from "../../admin/four-letter-words/run-four-letter-word.ts";
import { whitelistOf } from "../../admin/four-letter-words/whitelist.ts";
import { fourLetterWordOf } from "../../admin/four-letter-words/word-table.ts";
import { listedMembers } from "../../admin/listed-members.ts";
import type { ServerMachine } from "../../core/pipeline/server-machine.ts";
import { parseValidatedMembership } from "../../core/quorum/membership-text.ts";
import { ADMIN_WORD, type EnsembleListing } from "../../protocol/admin-location.ts";
import type { FourLetterWordParser } from "../../transport/client-port/client-greeting.ts";
import type { ClientPorts } from "../ensemble/client-port-exchange.ts";
import { loadedTrust } from "../observability/loaded-trust.ts";
import type { ResourceWatch } from "../observability/resource-watch.ts";
import type { ServerContext } from "../server-context.ts";
import { nextTurn } from "../timers.ts";
import type { AdminEndpoint } from "./admin-endpoint.ts";
import type { CommandHandler } from "./gateway.ts";

const ADMIN_CODE = Buffer.from(ADMIN_WORD).readInt32BE();

/** The length of a four-letter word. */
const WORD_BYTES = 4;

export interface WordsContext extends Pick<ServerContext, "config" | "ports" | "clientPort" | "securePort"> {
  readonly adminEndpoint: AdminEndpoint;
  readonly announcedPorts: ReadonlyMap<number, ClientPorts>;
  readonly resources: ResourceWatch;
  readonly view: AdminView;
  readonly machine: () => ServerMachine;
}

/** Returns the functions with which the client port recognises and responds to four-letter words. */
export function fourLetterWords(context: WordsContext): {
  readonly words: FourLetterWordParser;
  readonly respond: CommandHandler;
} {
  const { config, ports, adminEndpoint, view, machine, resources } = context;
  const whitelist = whitelistOf(config.admin.fourLetterWords, config.requests.hasReadOnlyMode);
  const count = (connection: number, packets: "packetsReceived" | "packetsSent"): void => {
    const { stats, connections } = machine();
    stats[packets]++;
    if (packets === "packetsReceived") stats.counters.bytes_received_count += WORD_BYTES;
    const requester = connections.get(connection);
    if (requester !== undefined) requester.stats[packets]++;
  };
  return {
    words: {
      wordOf: (code) => (code === ADMIN_CODE ? ADMIN_WORD : fourLetterWordOf(code)),
      argumentBytesOf: (word) => argumentBytesOf(word, whitelist),
    },
    async respond(word, argument, connection) {
      count(connection.id, "packetsReceived");
      const write = (chunk: string): Promise<void> | undefined => {
        count(connection.id, "packetsSent");
        return connection.sendPart(Buffer.from(chunk, "utf8"));
      };
      const credentials = credentialsOf({
        address: connection.peerAddress,
        encryption: connection.encryption,
      });
      const options = { whitelist, nextTurn: () => nextTurn(ports.timer), caller: { credentials } };
      try {
        // The command line depends on this word as zkServer.sh does on `srvr`, so the whitelist does not apply.
        if (word === ADMIN_WORD) {
          const problems = whitelist.has("mntr")
            ? resources.problems(connection.encryption?.certificate !== undefined)
            : undefined;
          const trust = loadedTrust(ports);
          const timeMs = ports.clock.now().wallMs;
          const report = { ...adminEndpoint.location, ...listingOf(context), problems, trust, timeMs };
          await write(`${JSON.stringify(report)}\n`);
        } else await runFourLetterWord(word, argument, view, options, write);
      } catch (error) {
        ports.log.error(
          { word, connection: connection.id },
          `four-letter word failed: ${(error as Error).message}`,
        );
      }
    },
  };
}

function listingOf({ view, announcedPorts, clientPort, securePort }: WordsContext): EnsembleListing {
  const lines = view.quorum()?.membership;
  if (lines === undefined) return { members: [] };
  const { servers } = parseValidatedMembership(lines.join("\n"));
  const { serverId } = view.configuration();
  const known = new Map(announcedPorts).set(serverId, { port: clientPort(), securePort: securePort() });
  const members = listedMembers(servers).map((member) =>
    announcedPorts.size > 0 && (member.port ?? member.securePort) === null
      ? { ...member, ...known.get(member.id) }
      : member,
  );
  return { serverId, members };
}
