import { existsSync } from "node:fs";
import { firstLine } from "../../../base/decode-text.ts";
import { loadSettings, readFileOnDisk } from "../../../config/load.ts";
import type { FileSettings } from "../../../config/settings.ts";
import { MembershipError, type ServerSpec } from "../../../core/quorum/membership.ts";
import { parseServerLine } from "../../../core/quorum/server-line.ts";

/** Where a server listens for clients, according to its configuration. */
export interface ClientPortAddress {
  readonly host: string;
  readonly port: string;
  readonly isSecure: boolean;
}

/** The port, and what `zkServer.sh status` prints on the way to it. */
export interface Located {
  readonly lines: readonly string[];
  readonly found: ClientPortAddress | undefined;
}

/**
 * Looks for the client port as Apache's script does: `clientPort`, the own server line in the static and then in the
 * dynamic file, `secureClientPort` (command-line 1.1). Throws `ConfigError` when the file cannot be read.
 */
export function locateClientPort(configFile: string): Located {
  const settings = loadSettings(configFile);
  const host = settings.get("clientPortAddress")?.value || "localhost";
  const port = settings.get("clientPort")?.value ?? "";
  if (/^[0-9]+$/.test(port)) return { lines: [], found: { host, port, isSecure: false } };
  const lines: string[] = [];
  const listed = fromServerLine(settings, lines);
  if (listed !== undefined) return { lines, found: listed };
  lines.push("Client port not found. Looking for secureClientPort in the static config.");
  const securePort = settings.get("secureClientPort")?.value ?? "";
  if (securePort !== "") {
    const secureHost = settings.get("secureClientPortAddress")?.value || "localhost";
    return { lines, found: { host: secureHost, port: securePort, isSecure: true } };
  }
  lines.push("Unable to find either secure or unsecure client port in any configs. Terminating.");
  return { lines, found: undefined };
}

function fromServerLine(settings: FileSettings, lines: string[]): ClientPortAddress | undefined {
  const own = clientPartOf(settings.get("member.address")?.value);
  if (own !== undefined) return own;
  const myid = readMyid(settings.get("dataDir")?.value ?? "");
  if (myid === undefined) {
    lines.push("myid could not be determined, will not able to locate clientPort in the server configs.");
    return undefined;
  }
  const inStatic = clientPartOf(settings.get(`server.${myid}`)?.value);
  if (inStatic !== undefined) return inStatic;
  lines.push("Client port not found in static config file. Looking in dynamic config file.");
  const dynamicFile = settings.get("dynamicConfigFile")?.value ?? "";
  const dynamic = existsSync(dynamicFile) ? loadSettings(dynamicFile) : undefined;
  const inDynamic = clientPartOf(dynamic?.get(`server.${myid}`)?.value);
  if (inDynamic === undefined) lines.push("Client port not found in the server configs");
  return inDynamic;
}

function readMyid(dataDir: string): string | undefined {
  const bytes = readFileOnDisk(`${dataDir}/myid`);
  const text = bytes === undefined ? "" : firstLine(bytes);
  return /^[0-9]+$/.test(text) ? text : undefined;
}

function clientPartOf(line: string | undefined): ClientPortAddress | undefined {
  const server = line === undefined ? null : serverOf(line);
  const client = server?.client ?? server?.secureClient ?? null;
  if (client === null) return undefined;
  return {
    host: client.host === "0.0.0.0" ? "localhost" : client.host,
    port: String(client.port),
    isSecure: server?.client === null,
  };
}

/** Returns null for a line that the server would reject. */
function serverOf(line: string): ServerSpec | null {
  try {
    return parseServerLine(0, line, true);
  } catch (error) {
    if (error instanceof MembershipError) return null;
    throw error;
  }
}
