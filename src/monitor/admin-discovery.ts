import { fetchCommand } from "../admin/http/admin-client.ts";
import { isLoopback } from "../base/hosts.ts";
import { sleep } from "../base/real-time.ts";
import { formatAddress, type ServerAddress } from "../client/connect-string.ts";
import type { ConnectOptions } from "../client/options.ts";
import { ADMIN_INSTANCE_PATH, ADMIN_WORD, type AdminLocation } from "../protocol/admin-location.ts";
import { isOwnHost } from "../transport/sockets/own-host.ts";
import { currentIdentity, memberAt } from "./remote-member.ts";

/** The URL of a server's admin commands, or the reason why there is none. */
export type Discovery =
  | { readonly url: string; readonly isOnOtherLoopback?: undefined }
  | {
      readonly url?: undefined;
      readonly problem: string;
      readonly hasReported: boolean;
      readonly isUnreachable?: true;
      /** It listens only on the loopback interface of another machine. */
      readonly isOnOtherLoopback?: true;
    };

/** The AdminServer starts shortly after the client port. */
const STARTING = { attempts: 50, pauseMs: 100 };
const CONFIRM_TIMEOUT_MS = 5000;

/** Queries a server on its client port for the location of its AdminServer. No credentials are sent. */
export async function discoverAdmin(server: ServerAddress, client: ConnectOptions): Promise<Discovery> {
  const member = memberAt({ ...server, adminUrl: undefined }, client);
  const unknown = (problem: string) => ({ problem: `${member.name} ${problem}`, hasReported: false });
  const silent = unknown("does not report its AdminServer: name that with --admin");
  try {
    // Apache logs an unknown four-letter word as a broken request.
    if (/^Zookeeper version: (?!.*menagerie)/.test(await member.word("srvr"))) return silent;
  } catch (error) {
    const { message, code } = error as NodeJS.ErrnoException;
    return { ...unknown(`is unreachable (${message || code}): check --server`), isUnreachable: true };
  }
  for (let attempt = 1; ; attempt++) {
    const location = parseLocation(await member.word(ADMIN_WORD).catch(() => ""));
    if (location === undefined) return silent;
    if (location.state !== "starting" || attempt === STARTING.attempts) {
      const published = await publishedUrlOf(server, location, client);
      if (published !== undefined) return { url: published };
      const isHere =
        location.state === "listening" && isLoopback(location.address) && (await isOwnHost(server.host));
      const found = adminUrlOf(server, location, client.tls !== undefined, isHere);
      if (found.url === undefined || location.state !== "listening") return found;
      const problem = await whyNotInstance(found.url, location.instance, client);
      if (problem === undefined) return found;
      return { problem: `${member.name} ${problem}. Name its AdminServer with --admin`, hasReported: true };
    }
    await sleep(STARTING.pauseMs);
  }
}

/** The URL of the AdminServer's published port, if the caller is on the container's host. */
async function publishedUrlOf(
  server: ServerAddress,
  location: AdminLocation,
  client: ConnectOptions,
): Promise<string | undefined> {
  if (location.state !== "listening" || !isLoopback(server.host)) return undefined;
  const { publishedPort: port, instance } = location;
  if (!isPort(port)) return undefined;
  const { url } = adminUrlOf(server, { ...location, address: "", port }, client.tls !== undefined);
  return url !== undefined && (await whyNotInstance(url, instance, client)) === undefined ? url : undefined;
}

function isPort(port: number | undefined): port is number {
  return Number.isInteger(port) && port! > 0 && port! < 65_536;
}

/**
 * Behind a tunnel or a mapped port, the reported address can lead to another server, which must get neither the
 * password nor a restore.
 */
async function whyNotInstance(
  url: string,
  instance: string,
  { tls }: ConnectOptions,
): Promise<string | undefined> {
  const identity = await currentIdentity(tls);
  const probe = new URL(ADMIN_INSTANCE_PATH, url);
  try {
    const { text } = await fetchCommand(probe, { timeoutMs: CONFIRM_TIMEOUT_MS, identity });
    if (text === JSON.stringify({ instance })) return undefined;
    return `reports the AdminServer ${probe.origin}, but from here that address leads to another server`;
  } catch (error) {
    return `reports an AdminServer that cannot be used. ${(error as Error).message}`;
  }
}

function parseLocation(text: string): AdminLocation | undefined {
  try {
    const location = JSON.parse(text);
    if (location.state === "off" || location.state === "starting") return location;
    const { address, port, schemes, path, instance } = location;
    const isValid = /^[\w.:%-]*$/.test(address) && isPort(port);
    const isHost = address === "" || URL.canParse(`http://${formatAddress({ host: address, port })}`);
    return isValid &&
      isHost &&
      Array.isArray(schemes) &&
      typeof path === "string" &&
      typeof instance === "string"
      ? location
      : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Turns a server's report into a URL that credentials may be sent to.
 * @param isHere whether the server's name leads to a network interface of this machine
 */
export function adminUrlOf(
  server: ServerAddress,
  location: AdminLocation,
  usesTls: boolean,
  isHere = false,
): Discovery {
  const none = (problem: string) => ({ problem: `${formatAddress(server)} ${problem}`, hasReported: true });
  if (location.state !== "listening")
    return none(
      location.state === "off" ? "has no AdminServer: set admin.enableServer=true" : "is still starting",
    );
  const { address, port, schemes, path } = location;
  const urlAt = (scheme: string, host: string): Discovery => ({
    url: `${scheme}://${formatAddress({ host, port })}/${path.replace(/^\/+|\/+$/g, "")}`,
  });
  if (isLoopback(address) && !isLoopback(server.host)) {
    // These calls never leave the machine, so they need no TLS.
    if (isHere) return urlAt(schemes.includes("http") ? "http" : "https", address);
    const problem = `has an AdminServer that listens only on ${address}: run the command there, or set admin.serverAddress`;
    return { ...none(problem), isOnOtherLoopback: true };
  }
  if (usesTls && !schemes.includes("https"))
    return none(
      "has an AdminServer without TLS: set admin.forceHttps=true, or name its http:// URL with --admin",
    );
  const scheme = usesTls || !schemes.includes("http") ? "https" : "http";
  // A certificate is checked against the name that the user gave.
  const host = scheme === "https" || ["", "0.0.0.0", "::"].includes(address) ? server.host : address;
  return urlAt(scheme, host);
}
