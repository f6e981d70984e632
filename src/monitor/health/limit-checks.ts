import type { MemberStatus } from "../types.ts";
import type { Check } from "./check.ts";
import type { OptionValues } from "./option-values.ts";

export interface LimitFacts extends Pick<MemberStatus, "numbers"> {
  readonly options: OptionValues;
  readonly settings: ReadonlyMap<string, { readonly value: string }>;
  readonly connections: readonly { readonly remote_socket_address: string }[] | undefined;
}

/** The checks that compare a measurement with a setting. */
export const LIMIT_CHECKS: readonly Check<LimitFacts>[] = [
  {
    id: "init-limit-nearly-used",
    level: "warning",
    when: "A sync with the leader, or an average snapshot, has taken over 70 % of initLimit.",
    meaning: "With a little more data, a member that needs a snapshot can never join again.",
    fix: "Raise initLimit on all members.",
    find: ({ numbers, options }) => {
      const limitMs = options.ensemble.initLimitTicks * options.sessions.tickTimeMs;
      const ms = Math.max(numbers.max_follower_sync_time ?? 0, numbers.avg_snapshottime ?? 0);
      return (
        limitMs > 0 &&
        ms > 0.7 * limitMs &&
        `It needed ${Math.round(ms)} ms, and initLimit amounts to ${limitMs} ms.`
      );
    },
  },
  {
    id: "host-near-connection-limit",
    level: "warning",
    when: "One client address uses over 80 % of maxClientCnxns.",
    meaning: "Its further connections will be closed without an explanation.",
    fix: "Look for a client that does not close its sessions. For a proxy or NAT, raise maxClientCnxns.",
    find: ({ connections = [], settings }) => {
      const limit = Number(settings.get("maxClientCnxns")?.value ?? 0);
      const counts = new Map<string, number>();
      for (const { remote_socket_address: address } of connections) {
        const host = address.replace(/:\d+$/, "");
        counts.set(host, (counts.get(host) ?? 0) + 1);
      }
      return (
        limit > 0 &&
        [...counts].map(
          ([host, count]) => count > 0.8 * limit && `${host} has ${count} of ${limit} connections.`,
        )
      );
    },
  },
  {
    id: "response-near-limit",
    level: "warning",
    when: "A server has sent a response above 80 % of jute.maxbuffer, or of its default without --admin.",
    meaning: "A Java client drops its connection when a response exceeds its own limit.",
    fix: "Find the large znode or list of children with menagerie du. Afterwards, srst resets the maximum.",
    find: ({ numbers: { max_client_response_size: bytes = 0 }, options }) =>
      bytes > 0.8 * options.requests.juteMaxBufferBytes && `Its largest response had ${bytes} bytes.`,
  },
];
