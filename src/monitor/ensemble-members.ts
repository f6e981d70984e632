import { shared } from "../base/pacing.ts";
import { performance } from "../base/real-time.ts";
import { formatAddress, type ServerAddress } from "../client/connect-string.ts";
import type { ConnectOptions } from "../client/options.ts";
import { discoverAdmin } from "./admin-discovery.ts";
import { AdminSession } from "./admin-session.ts";
import {
  addressKey,
  formerMembers,
  type LocatedMember,
  type OtherMembers,
  otherMembers,
  readListing,
  type ServerListing,
} from "./find-members.ts";
import { LoopbackOnlyError, type Member, NoEndpointError } from "./member.ts";
import { rememberedMembers, rememberMembers } from "./remembered-members.ts";
import { type MemberEndpoints, memberAt } from "./remote-member.ts";

/** How often a running command looks for new members, and for AdminServers that have appeared or moved. */
const REFRESH_MS = 10_000;

/** How {@link EnsembleMembers} reaches the servers. */
export interface MemberSearch {
  readonly client: ConnectOptions;
  readonly variables: NodeJS.ProcessEnv;
  /** The value of `--admin`. It describes the named servers, and `none` or a single port applies to all. */
  readonly admin?: string | undefined;
  /** Whether a session may be opened to read the members of a server that reports them in no other way. */
  readonly opensSession?: boolean;
  /**
   * The login with which to read an AdminServer on another machine's loopback interface through its client port. The
   * caller must then call `close`.
   */
  readonly login?: (() => ConnectOptions) | undefined;
  /** Receives a line for each named server that the first search leaves out. */
  readonly warn?: ((line: string) => void) | undefined;
}

/** All members of an ensemble, found from any of them. The servers that the user has named come first. */
export class EnsembleMembers {
  readonly #named: readonly Member[];
  readonly #addresses: readonly ServerAddress[];
  readonly #search: MemberSearch;
  readonly #refresh = shared(REFRESH_MS, () => this.#find());
  readonly #sessions = new Map<string, AdminSession>();
  #found: OtherMembers | undefined;
  #others: Member[] = [];
  #former: readonly ServerAddress[] = [];
  #hasSearched = false;

  constructor(named: readonly MemberEndpoints[], search: MemberSearch) {
    this.#addresses = named;
    this.#search = search;
    this.#named = named.map((server) => this.#memberAt(server, search.admin === undefined));
  }

  /** The servers that the user has named, without any that {@link all} has found to be removed and stopped. */
  get named(): readonly Member[] {
    return this.#named.filter((_, at) => !this.#former.includes(this.#addresses[at]!));
  }

  /** The members besides the named ones, or undefined if no server has listed them. Call {@link all} first. */
  get found(): OtherMembers | undefined {
    return this.#found;
  }

  /** The current members. Only the first call waits for the servers. Never rejects. */
  async all(): Promise<readonly Member[]> {
    const refresh = this.#refresh();
    if (!this.#hasSearched) await refresh;
    return [...this.named, ...this.#others];
  }

  /** The ids of the sessions that this object has opened. */
  get ownSessions(): ReadonlySet<string> {
    return new Set([...this.#sessions.values()].flatMap(({ id }) => id ?? []));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#sessions.values()].map((session) => session.close()));
  }

  #sessionAt(address: string): AdminSession | undefined {
    const login = this.#search.login?.();
    const hasLogin = login !== undefined && (login.sasl ?? login.auth?.[0] ?? login.tls) !== undefined;
    if (hasLogin && !this.#sessions.has(address))
      this.#sessions.set(address, new AdminSession(address, login));
    return this.#sessions.get(address);
  }

  async #find(): Promise<void> {
    const found = await this.#ask();
    // A mistyped name cannot be told from that of a removed member.
    for (const server of this.#hasSearched ? [] : this.#former)
      this.#search.warn?.(
        `Warning: ignoring ${formatAddress(server)}, which does not answer and is not a member. Correct the connect string.\n`,
      );
    this.#hasSearched = true;
    if (found === undefined) return;
    this.#found = found;
    this.#others = found.others.map(
      (server) =>
        this.#others.find(({ address }) => address === formatAddress(server)) ?? this.#otherAt(server),
    );
    if (found.others.length > 0 && this.#addresses.length === 1)
      rememberMembers([...this.#addresses, ...found.others], this.#search.variables);
  }

  async #ask(): Promise<OtherMembers | undefined> {
    const { client, variables } = this.#search;
    const usesTls = client.tls !== undefined;
    const named = await this.#listings(this.#addresses);
    const answering = named.filter(({ isSilent }) => !isSilent);
    const keys = this.#addresses.map(addressKey);
    const isNamed = (server: ServerAddress): boolean => keys.includes(addressKey(server));
    const listed = answering.length < named.length ? (otherMembers(answering, usesTls)?.others ?? []) : [];
    this.#former = formerMembers(
      named,
      await this.#listings(listed.filter((each) => !isNamed(each))),
      usesTls,
    );
    const found = otherMembers(
      named.filter(({ server }) => !this.#former.includes(server)),
      usesTls,
    );
    if (found !== undefined) return found;
    const earlier =
      this.#found?.others ?? this.#addresses.flatMap((each) => rememberedMembers(each, variables));
    const candidates = new Map(
      earlier.filter((each) => !isNamed(each)).map((each) => [addressKey(each), each]),
    );
    for (const witness of await this.#listings([...candidates.values()])) {
      const seen = otherMembers([witness], usesTls);
      // An address that was remembered may belong to another ensemble by now.
      if (seen === undefined || !seen.others.some(isNamed)) continue;
      const { host, port } = witness.server;
      const others = [{ id: witness.listing?.serverId ?? 0, host, port }, ...seen.others];
      return { ...seen, others: others.filter((each) => !isNamed(each)).sort((a, b) => a.id - b.id) };
    }
    return undefined;
  }

  #listings(servers: readonly ServerAddress[]): Promise<ServerListing[]> {
    const { client, opensSession } = this.#search;
    // Each session is a txn, so a command that keeps running opens one only at its start.
    const session = opensSession && !this.#hasSearched ? client : undefined;
    return Promise.all(
      servers.map(async (server) => {
        const member = memberAt({ ...server, adminUrl: undefined }, client);
        return readListing(member, session).then(
          (listing) => ({ server, listing }),
          () => ({ server, listing: undefined, isSilent: true }),
        );
      }),
    );
  }

  #otherAt(server: LocatedMember): Member {
    const { admin = "" } = this.#search;
    const isAlone =
      [...this.#addresses, ...this.#found!.others].filter(({ host }) => host === server.host).length === 1;
    const adminUrl =
      /^\d+$/.test(admin) && isAlone
        ? `http://${formatAddress({ ...server, port: Number(admin) })}/commands`
        : undefined;
    const expectedId = adminUrl === undefined ? undefined : server.id;
    const member = this.#memberAt(
      { ...server, adminUrl, expectedId },
      adminUrl === undefined && admin !== "none",
    );
    // A leader that is not read at all proves nothing about the unreachable members.
    const isDiscovered = this.#found!.unlocated.length === 0;
    return { ...member, serverId: server.id || undefined, isDiscovered };
  }

  /** @param discovers whether to ask the server for its AdminServer when that is unknown or fails */
  #memberAt(server: MemberEndpoints, discovers: boolean): Member {
    const { client, login } = this.#search;
    let member = memberAt(server, client);
    if (!discovers) return member;
    let isWorking = server.adminUrl !== undefined;
    let session: AdminSession | undefined;
    // A named server has just been asked, but only for its URL.
    let nextSearchMs =
      "id" in server || (login !== undefined && !isWorking) ? 0 : performance.now() + REFRESH_MS;
    const sessionAt = (address: string) => this.#sessionAt(address);
    let isLoopbackOnly = false;
    let search: Promise<void> | undefined;
    return {
      ...member,
      async command(command) {
        if (!isWorking && performance.now() >= nextSearchMs) {
          nextSearchMs = performance.now() + REFRESH_MS;
          search = discoverAdmin(server, client).then(({ url, isOnOtherLoopback }) => {
            isLoopbackOnly = isOnOtherLoopback === true;
            session = isOnOtherLoopback ? sessionAt(member.address) : undefined;
            if (url !== undefined) member = memberAt({ ...server, adminUrl: url }, client);
          });
        }
        await search;
        const response = (session ?? member).command(command).catch((error) => {
          throw isLoopbackOnly && error instanceof NoEndpointError
            ? new LoopbackOnlyError(error.message)
            : error;
        });
        isWorking = await response.then(
          () => true,
          () => false,
        );
        return response;
      },
    };
  }
}
