import { integer, listOf, nonEmptyString, parts, Schema, string } from "../base/arguments/index.ts";
import { hostAndPort } from "../base/hosts.ts";
import { withoutUserInfo } from "../base/shown-path.ts";
import { validatePath } from "../protocol/path.ts";
import { MisuseError } from "./errors.ts";

/** One server of a connect string. */
export interface ServerAddress {
  /** Name or IP address, IPv6 without brackets. */
  readonly host: string;
  /** The TCP port, from 1 to 65535. */
  readonly port: number;
}

/** A parsed connect string. */
export interface ConnectString {
  /** The servers in the order written. There is at least one. */
  readonly servers: readonly ServerAddress[];
  /** The prefix that is added to every path of the client, or "" if there is none. */
  readonly chroot: string;
}

/** Validates an address, since applications can build these objects by hand. */
const address: Schema<ServerAddress> = parts({
  host: nonEmptyString.required(),
  port: integer({ from: 1, to: 65535 }).required(),
});
export const serverAddresses: Schema<readonly ServerAddress[]> = listOf(address, "servers { host, port }");

/** ZooKeeper's client port. */
const PORT_DEFAULT = 2181;

const SRV_SCHEME = /^dns-srv:\/\//i;

/** Formats an address as `host:port`, with brackets around an IPv6 address. */
export function formatAddress(server: ServerAddress): string {
  address.check(server, "formatAddress", "server");
  return hostAndPort(server.host, server.port);
}

/**
 * Parses `host[:port][,host[:port]…][/chroot]`. The default port is 2181. An IPv6 address needs brackets if a port
 * follows it. The chroot is written once, after the last host, and applies to all hosts (configuration 8).
 * @throws {@link MisuseError} with a message that names the invalid part
 */
export function parseConnectString(text: string): ConnectString {
  string.check(text, "parseConnectString", "text");
  const { servers, chroot } = parseAsWritten(text);
  return { servers: servers.map(({ host, port = PORT_DEFAULT }) => ({ host, port })), chroot };
}

/** A server whose port may have been left out. */
interface WrittenAddress {
  readonly host: string;
  readonly port: number | undefined;
}

function parseAsWritten(text: string): { servers: WrittenAddress[]; chroot: string } {
  if (SRV_SCHEME.test(text))
    throw new MisuseError(
      `"${text}" names a DNS SRV record, but this needs addresses: write host:port,host:port`,
    );
  const scheme = /^[a-z][a-z0-9+.-]*:\/\//i.exec(text)?.[0];
  if (scheme !== undefined)
    throw new MisuseError(
      `the connect string "${text}" begins with ${scheme}: write host:port,host:port/chroot`,
    );
  const { hosts, chroot } = splitChroot(text);
  const servers = hosts
    .split(",")
    .map((part) => part.trim())
    .filter((part) => part !== "")
    .map((part) => parseServer(part, text));
  if (servers.length === 0) {
    throw new MisuseError(`the connect string "${text}" names no server: write host:port,host:port/chroot`);
  }
  return { servers, chroot };
}

/**
 * The servers of any number of connect strings, which may be empty.
 * @param listed a host without a port stands for its entries in this list, if it has any
 * @throws MisuseError
 */
export function parseServerList(
  texts: string | readonly string[],
  listed: readonly ServerAddress[] = [],
): ServerAddress[] {
  const written = [texts].flat().flatMap((text) => (text.trim() === "" ? [] : parseAsWritten(text).servers));
  return written.flatMap(({ host, port }) => {
    if (port !== undefined) return { host, port };
    const entries = listed.filter((each) => each.host.toLowerCase() === host.toLowerCase());
    // A host with several entries keeps its usual meaning if that is one of them.
    const isUsual = entries.length === 0 || entries.some((each) => each.port === PORT_DEFAULT);
    return isUsual ? { host, port: PORT_DEFAULT } : entries;
  });
}

const texts: Schema<string | readonly string[]> = string.or(listOf(string, "servers"));

/** What {@link parseServerList} accepts. */
export const serverList: Schema<string | readonly string[]> = new Schema(texts.expected, (value) => {
  const issue = texts.issueOf(value);
  try {
    if (issue === undefined) parseServerList(value as string | readonly string[]);
    return issue;
  } catch (error) {
    return { at: "", problem: `is invalid: ${(error as Error).message}` };
  }
});

/** What a client connects to. For a DNS SRV record, `servers` is empty. */
export interface ConnectTarget extends ConnectString {
  readonly srvName?: string;
}

/** Like {@link parseConnectString}, but also accepts `dns-srv://name[/chroot]` (ZOOKEEPER-4956). */
export function parseConnectTarget(text: string): ConnectTarget {
  if (!SRV_SCHEME.test(text)) return parseConnectString(text);
  const { hosts: srvName, chroot } = splitChroot(text.replace(SRV_SCHEME, ""), "dns-srv://");
  if (!/^[\w-]+(\.[\w-]+)*\.?$/.test(srvName))
    throw new MisuseError(`"${text}" must name one SRV record, without a port: write dns-srv://name/chroot`);
  return { servers: [], chroot, srvName };
}

function splitChroot(text: string, scheme = ""): { hosts: string; chroot: string } {
  const slash = text.indexOf("/");
  if (slash < 0) return { hosts: text, chroot: "" };
  const chroot = text.slice(slash);
  rejectMistakenChroot(scheme, text.slice(0, slash), chroot);
  const reason = validatePath(chroot);
  if (reason !== undefined)
    throw new MisuseError(`the chroot "${chroot}" of the connect string is not a path: ${reason}`);
  return { hosts: text.slice(0, slash), chroot: chroot === "/" ? "" : chroot };
}

function parseServer(part: string, text: string): WrittenAddress {
  const bracketed = /^\[([^\]]+)\](?::(.*))?$/.exec(part);
  if (bracketed !== null) return { host: bracketed[1]!, port: parsePort(bracketed[2], part) };
  if (isIPv6(part)) return { host: part, port: undefined };
  const reason = mistakeIn(part);
  if (reason !== undefined)
    throw new MisuseError(
      `"${withoutUserInfo(part)}" in the connect string "${withoutUserInfo(text)}" is not host:port: ${reason}`,
    );
  const [host = "", port] = part.split(":");
  return { host, port: parsePort(port, part) };
}

/**
 * Whether `part` is an IPv6 address without brackets, and therefore without a port. It has eight groups, or fewer with
 * `::`, and the last two may be written as an IPv4 address.
 */
function isIPv6(part: string): boolean {
  const [address = ""] = part.split("%");
  const colons = address.split(":").length - 1;
  return /^[0-9a-f:.]+$/i.test(address) && colons > 1 && (address.includes("::") || colons > 5);
}

/** Describes a common typing mistake in one `host:port` entry, or returns undefined if it finds none. */
function mistakeIn(part: string): string | undefined {
  if (/[\s;|]/.test(part)) return "commas separate the servers";
  if (part.startsWith(":")) return "the host is missing";
  if (withoutUserInfo(part) !== part) return "it cannot contain a user and a password";
  if (part.split(":").length > 2) return "it has several ports; write IPv6 addresses in brackets";
  const odd = /["'`()<>[\]{}=@?#&*!$\\^+~%]/.exec(part)?.[0];
  return odd === undefined ? undefined : `a host name cannot contain ${odd}`;
}

/**
 * Apache's client reads `a:1/app,b:2/app` as one server with the chroot `/app,b:2/app`, and keeps a blank at the end.
 * Such a client has a tree of its own, so it would get a lock that another one holds.
 */
function rejectMistakenChroot(scheme: string, hosts: string, chroot: string): void {
  const hasServers = /,[^,/]+:\d+\s*(\/|,|$)/.test(chroot);
  if (!hasServers && chroot === chroot.trimEnd()) return;
  const entries = hasServers ? (hosts + chroot).split(",") : [hosts + chroot];
  const servers = entries.map((entry) => entry.split("/")[0]!.trim()).filter((server) => server !== "");
  const paths = new Set(entries.flatMap((entry) => /\/.*/s.exec(entry.trimEnd())?.[0] ?? []));
  const corrected = Array.from(
    paths,
    (path) => `"${scheme}${withoutUserInfo(servers.join(","))}${path}"`,
  ).join(" or ");
  const problem = hasServers ? "contains a server, but belongs once after the last" : "ends in a blank";
  throw new MisuseError(
    `the chroot "${withoutUserInfo(chroot)}" of the connect string ${problem}: write ${corrected}`,
  );
}

function parsePort(text: string | undefined, part: string): number | undefined {
  if (text === undefined) return undefined;
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (port < 1 || port > 65535) throw new MisuseError(`the port of "${part}" must be 1 … 65535`);
  return port;
}

/** Returns a test for these servers, or undefined if there is none. Names are compared as text, in any case. */
export function matcherOf(
  servers: readonly ServerAddress[],
): ((server: ServerAddress) => boolean) | undefined {
  const keyOf = (server: ServerAddress): string => formatAddress(server).toLowerCase();
  const keys = new Set(servers.map(keyOf));
  return keys.size === 0 ? undefined : (server) => keys.has(keyOf(server));
}

/** Returns `servers`, followed by those of `others` that it lacks. */
export function withServers(
  servers: readonly ServerAddress[],
  others: readonly ServerAddress[],
): ServerAddress[] {
  return [...servers, ...unlistedServers(servers, others)];
}

/** Returns those of `others` that `servers` lacks. */
export function unlistedServers(
  servers: readonly ServerAddress[],
  others: readonly ServerAddress[],
): ServerAddress[] {
  const isListed = matcherOf(servers);
  return others.filter((other) => isListed?.(other) !== true);
}
