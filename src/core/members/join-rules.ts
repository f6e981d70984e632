import { type Members, memberOf, type ServerSpec, sameQuorumAddresses } from "../quorum/membership.ts";
import { formatServerLine } from "../quorum/server-line.ts";
import type { SafetyStatus } from "../zab/lineage/safety-status.ts";
import { enter, type MemberEdit, promotionOf } from "./member-change.ts";
import type { MemberProbe } from "./member-status.ts";

/** Only this server creates an ensemble, so two servers never do it at the same time. */
export const FOUNDER_ID = 1;

/** What a server without data knows while no seed serves. */
export interface FoundingFacts {
  readonly id: number;
  /** An operator has declared that the ensemble does not exist yet. */
  readonly isPermitted: boolean;
  /** This server is empty, and has seen no sign of an ensemble. */
  readonly isNew: boolean;
  /** By the seed's address. */
  readonly seeds: ReadonlyMap<string, MemberProbe>;
}

/** Returns why this server must not create an ensemble, or undefined if it may (decision 50). */
export function bootstrapBlocker({ id, isPermitted, isNew, seeds }: FoundingFacts): string | undefined {
  const silent = [...seeds].filter(([, { state }]) => state === "unreachable").map(([seed]) => seed);
  const unreachable = silent.length === 0 ? "" : ` Unreachable: ${silent.join(", ")}.`;
  if (
    !isNew ||
    [...seeds.values()].some((probe) => probe.state !== "unreachable" && probe.joining !== "new")
  ) {
    return (
      `the ensemble exists, but no seed has a quorum.${unreachable} This server may have lost acknowledged writes, so ` +
      "it does not vote. Start the other members. If a majority has lost its data, run `menagerie recover`"
    );
  }
  if (id !== FOUNDER_ID)
    return `no seed serves, and only server ${FOUNDER_ID} creates a new ensemble.${unreachable} See its log`;
  if (!isPermitted) {
    return (
      `no seed serves.${unreachable} If this ensemble has never existed, create the empty file "initialize" in ` +
      "dataLogDir (by default dataDir), or set member.bootstrapUntil"
    );
  }
  if (silent.length === 0) return undefined;
  return `a new ensemble is created only when every seed has answered that it is empty.${unreachable}`;
}

/** Whether this response proves that an ensemble has been created. */
export function showsEnsemble({ state, joining }: MemberProbe): boolean {
  return state !== "unreachable" && joining === undefined;
}

/** The next step of a server that joins. An edit is conditional on the version of the configuration that it is for. */
export type JoinStep =
  | { readonly kind: "done" }
  | { readonly kind: "removed" }
  | { readonly kind: "wait"; readonly reason: string }
  | { readonly kind: "edit"; readonly edit: MemberEdit; readonly summary: string };

/** The step of a server that has not started yet. `done` lets it start. */
export function entryStep(own: ServerSpec, members: Members): JoinStep {
  const listed = memberOf(members, own.id);
  if (listed === undefined) return editStep(members, enter(own, "observer"), "joining as an observer");
  if (sameQuorumAddresses(listed, own)) return { kind: "done" };
  return {
    kind: "wait",
    reason:
      `server ${own.id} is a member at ${formatServerLine(listed)}, which is not member.address. Correct member.id ` +
      "or member.address, or move the id here with `menagerie member replace`",
  };
}

/**
 * Whether stored members list this server's id at another address. The directory is then a copy, with which this server
 * would take the original's place in the original's ensemble.
 */
export function copiedIdentity(own: ServerSpec, stored: Members): SafetyStatus | undefined {
  const listed = memberOf(stored, own.id);
  if (listed === undefined || sameQuorumAddresses(listed, own)) return undefined;
  const detail = `the data directory belongs to server ${own.id} at ${formatServerLine(listed)}, which is not member.address`;
  return { state: "staying-out", reason: "other-identity", server: own.id, detail };
}

/** What a running server knows about itself. */
export interface JoinProgress {
  /** It has applied every txn that was committed when the configuration was read. */
  readonly isCaughtUp: boolean;
  /** It has been without a leader for `initLimit`. Some ensembles let only a member connect. */
  readonly isShutOut: boolean;
  /** This process has seen itself in the configuration, and has not left by itself since. */
  readonly wasListed: boolean;
}

/** The step of a running server. `own.peerType` is the role that it wants. */
export function joinStep(own: ServerSpec, members: Members, progress: JoinProgress): JoinStep {
  const listed = memberOf(members, own.id);
  const catchUp = { kind: "wait", reason: "it is catching up with the leader" } as const;
  if (listed === undefined) {
    if (progress.wasListed) return { kind: "removed" };
    if (progress.isCaughtUp)
      return editStep(
        members,
        enter(own, own.peerType),
        `joining as ${own.peerType === "observer" ? "an observer" : "a voter"}`,
      );
    return progress.isShutOut ? entryStep(own, members) : catchUp;
  }
  if (!sameQuorumAddresses(listed, own)) return entryStep(own, members);
  if (listed.peerType === "participant" || own.peerType === "observer") return { kind: "done" };
  return progress.isCaughtUp ? editStep(members, promotionOf(members, own)[0]!, "becoming a voter") : catchUp;
}

function editStep({ hierarchy }: Members, edit: MemberEdit, summary: string): JoinStep {
  if (hierarchy === null) return { kind: "edit", edit, summary };
  const reason = "the ensemble has groups or weights. Add this server with reconfig -members in the shell";
  return { kind: "wait", reason };
}
