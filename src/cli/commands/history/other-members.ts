import type { Client } from "../../../client/client.ts";
import { connectLazily } from "../../../client/connect.ts";
import { sendHistoryQuery } from "../../../client/feed/send-history-query.ts";
import type { ConnectOptions } from "../../../client/options.ts";
import { EnsembleMembers } from "../../../monitor/ensemble-members.ts";
import { type ChangeLine, HistoryError, lacksAuthor } from "../../../protocol/history.ts";
import { type Zxid, zxidText } from "../../../protocol/zxid.ts";
import { addressesOf } from "../../frame/members.ts";
import type { OnEachMember, QueryHistory } from "./historical-context.ts";

type Origin = Pick<ChangeLine, "users" | "addresses" | "hidesAddresses" | "clientName">;

const QUERY_MS = 10_000;
/** The most sessions that one command looks up, and the most in a row that may be unknown everywhere. */
const LOOKUPS_MAX = 200;
const MISSES_MAX = 10;

/**
 * Adds the users and addresses that the queried server lacks. Only the member that served a client knows them, so the
 * other members are queried for each such session. Servers that reach each other's AdminServers do that themselves.
 */
export function withOrigins(
  sendQuery: QueryHistory,
  connectString: string,
  options: ConnectOptions,
  signal: AbortSignal,
): QueryHistory {
  return async function* (query) {
    const origins = new Map<string, Origin | undefined>();
    let clients: Client[] | undefined;
    let working: Set<Client> | undefined;
    let misses = 0;
    try {
      for await (const line of sendQuery(query)) {
        if (!lacksAuthor(line)) {
          yield line;
          continue;
        }
        if (!origins.has(line.session) && origins.size < LOOKUPS_MAX && misses < MISSES_MAX) {
          clients ??= (await connectToEach(connectString, options)).map(([, client]) => client);
          working ??= new Set(clients);
          const origin = await originOf(line, working, signal);
          origins.set(line.session, origin);
          misses = origin === undefined ? misses + 1 : 0;
        }
        yield { ...line, ...origins.get(line.session) };
      }
    } finally {
      await Promise.all(clients?.map((client) => client.close()) ?? []);
    }
  };
}

/** Lets a command send queries to each member. One that fails or takes too long has no result. */
export function eachMember(
  connectString: string,
  options: ConnectOptions,
  signal: AbortSignal,
): OnEachMember {
  return async (work) => {
    const lookups = (await connectToEach(connectString, options)).map(async ([address, client]) => {
      const deadline = AbortSignal.any([signal, AbortSignal.timeout(QUERY_MS)]);
      try {
        await client.sync("/", { signal: deadline });
        const result = await work((query) => sendHistoryQuery(client, query, deadline));
        return result === undefined ? [] : [{ address, result }];
      } catch {
        return [];
      } finally {
        await client.close();
      }
    });
    return (await Promise.all(lookups)).flat();
  };
}

/** Opens a session on each server that is running, or none if there is only the one that has been queried. */
async function connectToEach(
  connectString: string,
  options: ConnectOptions,
): Promise<(readonly [address: string, client: Client])[]> {
  // A name for DNS SRV records lists no servers.
  if (connectString.includes("://")) return [];
  const named = addressesOf(connectString).map((server) => ({ ...server, adminUrl: undefined }));
  const servers = await new EnsembleMembers(named, { client: options, variables: {}, admin: "none" }).all();
  if (servers.length < 2) return [];
  const states = await Promise.all(servers.map((server) => server.word("srvr").catch(() => "")));
  const chroot = connectString.replace(/^[^/]*/, "");
  const running = servers.filter((_, at) => states[at]!.includes("Mode: "));
  return running.map(({ address }) => [address + chroot, connectLazily(address + chroot, options)] as const);
}

/** Looks a change up on all servers. A server that fails is removed from `working`. */
async function originOf(
  change: ChangeLine,
  working: Set<Client>,
  signal: AbortSignal,
): Promise<Origin | undefined> {
  const { path, zxid } = change;
  const from = zxidText((Number(zxid) - 1) as Zxid);
  const query = { queryType: "changes", path, from, to: zxid, dataBytesMax: 0 } as const;
  const lookups = [...working].map(async (client) => {
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(QUERY_MS)]);
    let origin: Origin | undefined;
    try {
      await client.sync("/", { signal: deadline });
      for await (const line of sendHistoryQuery(client, query, deadline)) {
        if (line.type !== "change" || lacksAuthor(line)) continue;
        const { users = [], addresses = [], hidesAddresses, clientName } = line;
        origin = {
          users,
          ...(hidesAddresses ? { hidesAddresses } : { addresses }),
          ...(clientName && { clientName }),
        };
      }
    } catch (error) {
      // The change itself is known, and the command says that its origin is not. A member whose history begins after
      // this change has not failed, and may be the only one that knows the origin of a later change.
      const isUnknown = error instanceof HistoryError && error.code === "PASTUNKNOWN";
      if (!isUnknown || client.lastZxid < Number(zxid)) working.delete(client);
    }
    return origin;
  });
  return (await Promise.all(lookups)).find((origin) => origin !== undefined);
}
