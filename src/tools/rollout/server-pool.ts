import { NOT_SERVING } from "../../admin/not-serving.ts";
import { type Client, type ConnectOptions, op } from "../../client/index.ts";
import type { Membership } from "../../core/quorum/membership.ts";
import {
  hasDigestMismatch,
  isServing,
  withDigestCharsets,
  withDigestRecovery,
} from "../../monitor/health-rules.ts";
import type { Member } from "../../monitor/member.ts";
import { inSession } from "../../monitor/remote-member.ts";
import { isApache, membershipIn, readState, type ServerReport } from "../../monitor/server-state.ts";
import { CONFIG_PATH } from "../../protocol/path.ts";

/** The running servers, as a rolling change sees them. */
export interface ServerPool {
  /** The states of all servers, always in the same order. */
  read(): Promise<readonly ServerReport[]>;
  /** Opens and closes a session on one server. For a global session, these are two writes through the leader. */
  probe(address: string): Promise<void>;
}

type Reading = ServerReport & { readonly hidesMembership?: boolean };

const DEADLINE_MS = 10_000;

/** The pool of these members. */
export function serverPoolOf(members: readonly Member[], client: ConnectOptions): ServerPool {
  // A session that moved would say nothing about the server that it was opened on.
  const options: ConnectOptions = { ...client, failover: "reconnect" };
  /** Only a txn with a digest shows whether an Apache member's tree still differs. Without one, the mismatch stands. */
  const readWithDigest = async (member: Member): Promise<ServerReport> => {
    const state = await readState(member);
    if (!isServing(state) || !isApache(state) || !hasDigestMismatch(state)) return state;
    return inSession(member.address, options, DEADLINE_MS, writeNothing).then(
      async () => withDigestRecovery(await readState(member), state),
      () => state,
    );
  };
  const read = async (member: Member): Promise<Reading> => {
    const state = await readWithDigest(member);
    if ((state.membership !== undefined && state.serverId !== undefined) || !isServing(state)) return state;
    if (await leadsWithoutClients(member, state)) return { ...state, hidesMembership: true };
    // The four-letter word `conf` is disabled by default, and the AdminServer reports neither observers nor weights.
    return inSession(member.address, options, DEADLINE_MS, async (client) => {
      const membership = await readMembership(client);
      // The first byte of a session id is the last byte of its server's id.
      const owners = membership?.servers.filter(({ id }) => id % 256 === client.session!.id.hi >>> 24);
      return {
        ...state,
        membership,
        serverId: state.serverId ?? (owners?.length === 1 ? owners[0]!.id : undefined),
      };
    }).catch(() => state);
  };
  return {
    read: () => Promise.all(members.map(read)).then(withFollowersMembership).then(withDigestCharsets),
    probe: (address) => inSession(address, options, DEADLINE_MS, async () => {}),
  };
}

/** With `leaderServes=no`, an Apache leader reports its state only through the AdminServer, and accepts no session. */
async function leadsWithoutClients(member: Member, state: ServerReport): Promise<boolean> {
  if (state.role !== "leader" || !isApache(state)) return false;
  return (await member.word("srvr").catch(() => "")).startsWith(NOT_SERVING);
}

function withFollowersMembership(readings: readonly Reading[]): ServerReport[] {
  const membership = readings.find(({ role }) => role === "follower")?.membership;
  return readings.map(({ hidesMembership, ...state }) =>
    hidesMembership ? { ...state, membership } : state,
  );
}

/**
 * Commits a txn that changes nothing. Opening a session would not do, because a local session has no txn. The client
 * must own no ephemeral znode, or its server takes the request for a renewal, and may not log it.
 */
function writeNothing(client: Client): Promise<unknown> {
  return client.multi([op.check(CONFIG_PATH)]);
}

async function readMembership(client: Client): Promise<Membership | undefined> {
  return membershipIn(new TextDecoder().decode((await client.get(CONFIG_PATH)).data ?? undefined));
}
