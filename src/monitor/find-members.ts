import { listedMembers } from "../admin/listed-members.ts";
import { isLoopback } from "../base/hosts.ts";
import { type ConnectOptions, formatAddress, type ServerAddress } from "../client/index.ts";
import { ADMIN_WORD, type EnsembleListing, type ListedMember } from "../protocol/admin-location.ts";
import { ignoreFailure, pairsOf } from "./commands.ts";
import { MONITOR_LIMITS } from "./limits.ts";
import type { Member } from "./member.ts";
import { inSession } from "./remote-member.ts";
import { membershipIn } from "./server-state.ts";

/** A member that another one has reported. */
export interface LocatedMember extends ServerAddress {
  readonly id: number;
}

/** What one server has reported about its ensemble. */
export interface ServerListing {
  readonly server: ServerAddress;
  readonly listing: EnsembleListing | undefined;
  /** The server could not be reached. */
  readonly isSilent?: boolean;
}

/** The members of an ensemble besides those that the user has named. */
export interface OtherMembers {
  readonly others: readonly LocatedMember[];
  /** The ids of the members whose client address is not known. */
  readonly unlocated: readonly number[];
}

/**
 * Asks a server for the members of its ensemble. Resolves with undefined if it does not say.
 * @param session if given, a server that allows no suitable four-letter word is asked in a short session
 * @throws Error if the server is unreachable
 */
export async function readListing(
  member: Member,
  session?: ConnectOptions,
): Promise<EnsembleListing | undefined> {
  const srvr = await member.word("srvr");
  if (/^Mode: standalone/m.test(srvr)) return { members: [] };
  // Apache logs an unknown four-letter word as a broken request.
  const own = /^Zookeeper version: (?!.*menagerie)/.test(srvr)
    ? undefined
    : await member.word(ADMIN_WORD).then(parseListing).catch(ignoreFailure);
  if (own !== undefined || !/^Mode: /m.test(srvr)) return own;
  const conf = await member.word("conf").catch(() => "");
  const serverId = Number(pairsOf(conf, "=").get("serverId"));
  const text =
    conf.split("membership:")[1] ?? (session && (await readConfig(member, session).catch(ignoreFailure)));
  const servers = membershipIn(text ?? "")?.servers;
  return servers?.length
    ? { serverId: Number.isNaN(serverId) ? undefined : serverId, members: listedMembers(servers) }
    : undefined;
}

function parseListing(text: string): EnsembleListing | undefined {
  const { serverId, members } = JSON.parse(text);
  const isPort = (port: number | null): boolean =>
    port === null || (Number.isInteger(port) && port >= 0 && port < 65_536);
  const isValid = ({ id, host, port, securePort }: ListedMember): boolean =>
    Number.isInteger(id) && (host === null || /^[\w.:%-]+$/.test(host)) && isPort(port) && isPort(securePort);
  return members.length <= MONITOR_LIMITS.membersMax && members.every(isValid)
    ? { serverId, members }
    : undefined;
}

async function readConfig({ address }: Member, options: ConnectOptions): Promise<string> {
  return (await inSession(address, options, MONITOR_LIMITS.memberTimeoutMs, (client) => client.config()))
    .text;
}

/**
 * The named servers that are no longer members, as an outdated connect string has them. A server that is silent may be
 * a member under another name, so it counts only if every member has been identified without it.
 *
 * @param found further servers, which the named ones have listed
 */
export function formerMembers(
  named: readonly ServerListing[],
  found: readonly ServerListing[],
  usesTls: boolean,
): ServerAddress[] {
  const all = [...named, ...found];
  const [source, ...rest] = all.filter(({ listing }) => listing !== undefined);
  const idsOf = ({ listing }: ServerListing): string => listing!.members.map(({ id }) => id).join();
  if (!source?.listing?.members.length || rest.some((each) => idsOf(each) !== idsOf(source))) return [];
  const members = source.listing.members.map((member) => {
    const address = clientAddressOf(member, source.listing!, source.server, usesTls);
    return [
      ...named.filter(({ server }) => address !== undefined && isSameAddress(server, address)),
      ...all.filter(({ listing }) => listing?.serverId === member.id),
    ];
  });
  if (members.some((servers) => servers.length === 0)) return [];
  return named.filter((each) => each.isSilent && !members.flat().includes(each)).map(({ server }) => server);
}

/** Derives the other members from what the named servers have reported. Undefined if none has reported anything. */
export function otherMembers(named: readonly ServerListing[], usesTls: boolean): OtherMembers | undefined {
  const source = named.find(({ listing }) => listing?.members.length) ?? named.find(({ listing }) => listing);
  if (source === undefined) return undefined;
  const { members, serverId } = source.listing!;
  if (named.length >= members.length) return { others: [], unlocated: [] };
  const located = members.map((member) => ({
    id: member.id,
    address: clientAddressOf(member, source.listing!, source.server, usesTls),
  }));
  // Through a tunnel, or from another machine, a member's loopback address would lead somewhere else.
  const isSameMachine =
    isLoopback(source.server.host) && located.some(({ address }) => address?.port === source.server.port);
  const isNamed = ({ id, address }: (typeof located)[number]): boolean =>
    named.some(({ server, listing }) =>
      listing?.serverId === undefined
        ? address !== undefined && isSameAddress(server, address)
        : listing.serverId === id,
    );
  let rest = located.filter((member) => !isNamed(member));
  // A server that does not say its id may be listed under another name. Then only its port can identify it.
  if (serverId === undefined && rest.length > members.length - named.length) {
    const candidates = rest.filter(({ address }) => address?.port === source.server.port);
    if (candidates.length !== 1) return { others: [], unlocated: rest.map(({ id }) => id) };
    rest = rest.filter((member) => member !== candidates[0]);
  }
  const isUsable = (address: ServerAddress | undefined): address is ServerAddress =>
    address !== undefined && address.port !== 0 && (isSameMachine || !isLoopback(address.host));
  return {
    others: rest.flatMap(({ id, address }) => (isUsable(address) ? { id, ...address } : [])),
    unlocated: rest.flatMap(({ id, address }) => (isUsable(address) ? [] : id)),
  };
}

/** Where clients reach a member. One without a listed port has that of `source`, unless that could be another member's. */
export function clientAddressOf(
  { id, host, port, securePort }: ListedMember,
  { members, serverId }: EnsembleListing,
  source: ServerAddress,
  usesTls: boolean,
): ServerAddress | undefined {
  const listed = usesTls ? securePort : port;
  if (host === null) return undefined;
  if (listed !== null) return { host, port: listed };
  // A TLS port may be unified with the plain one, or be set outside the line.
  const isUnified = members.some(
    (member) => member.id === (serverId ?? member.id) && member.port === source.port,
  );
  if (usesTls && port !== null && isUnified) return { host, port };
  const isShared = members.some((other) => other.id !== id && other.host === host);
  return isShared ? undefined : { host, port: source.port };
}

/** The address as a key, which is the same for `localhost` and `127.0.0.1`. */
export function addressKey({ host, port }: ServerAddress): string {
  return formatAddress({ host: host.toLowerCase().replace(/^localhost$/, "127.0.0.1"), port });
}

function isSameAddress(a: ServerAddress, b: ServerAddress): boolean {
  return addressKey(a) === addressKey(b);
}
