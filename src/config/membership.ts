import { buildMembership, type MembershipRules } from "../core/quorum/build-membership.ts";
import { type Membership, type MembershipErrorCode, parseVersion } from "../core/quorum/membership.ts";
import { ZXID_ZERO, type Zxid } from "../protocol/zxid.ts";
import type { OptionReader } from "./option-reader.ts";
import type { Setting } from "./settings.ts";

/**
 * Builds the membership from a file's `server.N`, `group.N` and `weight.N` lines, and reports errors to `reader`.
 * Returns null if there are no such lines.
 */
export function readMembership(
  lines: readonly Setting[],
  version: Zxid,
  rules: MembershipRules,
  reader: OptionReader,
): Membership | null {
  if (lines.length === 0) return null;
  return buildMembership(lines, version, rules, (line, { message: reason, code }) => {
    if (line === null) reader.problems.push({ reason, ...(code && { code }) });
    else reader.reject(line, reason, { code, advice: adviceFor(line.key, code) });
  });
}

/** Returns advice for fixing an invalid membership line, unless the reason already gives some. */
function adviceFor(key: string, code: MembershipErrorCode | undefined): string | undefined {
  if (code === "several-addresses")
    return "Set multiAddress.enabled=true on every server, or write one address";
  if (code === "peer-type-unknown") return "Write participant, observer or nothing";
  if (code === "line-repeated") return undefined;
  if (key.startsWith("server.")) return "Such a line looks like server.1=zk1.example.org:2888:3888";
  if (key.startsWith("group")) return "Such a line looks like group.1=1:2:3, with the ids of servers";
  return "Such a line looks like weight.1=1, with the id of a server";
}

/** Returns the version at the end of a dynamic file's name, as in `zoo.cfg.dynamic.100000003`, or 0 if it has none. */
export function versionOfFileName(name: string): Zxid {
  return parseVersion(/\.([0-9a-fA-F]+)$/.exec(name)?.[1] ?? "") ?? ZXID_ZERO;
}
