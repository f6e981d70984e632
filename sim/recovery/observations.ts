import { isAcknowledged, isWrite } from "./timeline.ts";

/**
 * What a member can determine from its own files.
 *
 * - `healthy`: a member without any fault could have these files, although txns may be missing at the end.
 * - `empty`, `non-voting`: no files, without and with `db.autocreate=false`.
 * - `torn`: the last log has zeros before intact records, as a power failure can leave them.
 * - `damaged`: a record has a wrong checksum.
 * - `gap`: an older log lacks records.
 * - `lost`: the newest log is gone, so the member cannot tell what it has acknowledged.
 */
export type DiskCondition = "healthy" | "empty" | "non-voting" | "torn" | "damaged" | "gap" | "lost";

/** A member's disk before its first start. */
export interface StartingDisk {
  readonly condition: DiskCondition;
  /** The txns that have an intact record, even after a hole. */
  readonly records: readonly string[];
  /** Its currentEpoch and acceptedEpoch, or 0. */
  readonly epoch: number;
}

/** A server that serves clients, and the writes in its tree. */
export interface Service {
  readonly server: number;
  readonly writes: readonly string[];
}

/** The time from one action of the operator to the next. */
export interface Phase {
  readonly running: readonly number[];
  /** The servers that were already serving when the phase began. */
  readonly servingBefore: readonly number[];
  /** The writes that had been acknowledged to clients between the faults and the start of the phase. */
  readonly newWrites: readonly string[];
  /** Each distinct service during the phase, and the services at its end. */
  readonly services: readonly Service[];
  readonly final: readonly Service[];
  /** The writes that are in a log or snapshot of any member at the end. Files that were set aside do not count. */
  readonly stored: readonly string[];
  /** Whether a server has mentioned `menagerie recover` in a warning or error since it last started. */
  readonly namesFix: boolean;
}

/** Everything that the checkers know about a case. It contains no decision of the production code. */
export interface RecoveryObservations {
  /** The txns from before the faults, in order. */
  readonly txns: readonly { readonly id: string; readonly epoch: number }[];
  /** The disks of servers 1, 2 and 3. */
  readonly disks: readonly StartingDisk[];
  readonly phases: readonly Phase[];
}

export interface RuleViolation {
  /** The kind of violation, by which failures are grouped. */
  readonly kind: string;
  readonly detail: string;
}

export const QUORUM = 2;

export function disksOf({ disks }: RecoveryObservations, servers: readonly number[]): StartingDisk[] {
  return servers.map((sid) => disks[sid - 1]!);
}

/** The txns up to a disk's first hole. */
export function prefixOf({ txns }: RecoveryObservations, { records }: StartingDisk): string[] {
  return records.filter((id, at) => txns[at]!.id === id);
}

/** The txns that a member can read. Records after the zeros of a torn write do not count: a crash may drop them. */
export function readableOn(observations: RecoveryObservations, disk: StartingDisk): readonly string[] {
  return disk.condition === "torn" ? prefixOf(observations, disk) : disk.records;
}

/** The acknowledged txns from before the faults. */
export function acknowledgedIn({ txns }: RecoveryObservations): string[] {
  return txns.map(({ id }) => id).filter(isAcknowledged);
}

export function missingFrom(has: readonly string[], wanted: readonly string[]): string[] {
  return wanted.filter((id) => isWrite(id) && !has.includes(id));
}

/**
 * Whether the ensemble may stop for safety in this phase: it has served with a quorum that needed an empty or damaged
 * member, and a member has since joined with an acknowledged write that this quorum lacked.
 */
export function mayStopForSafety(observations: RecoveryObservations, index: number): boolean {
  const { running } = observations.phases[index]!;
  return observations.phases.slice(0, index).some((earlier) => {
    if (
      disksOf(observations, earlier.running).filter(({ condition }) => condition === "healthy").length >=
      QUORUM
    )
      return false;
    const returned = disksOf(
      observations,
      running.filter((sid) => !earlier.running.includes(sid)),
    );
    const brought = returned.flatMap((disk) => readableOn(observations, disk)).filter(isAcknowledged);
    return earlier.services.some(({ writes }) => missingFrom(writes, brought).length > 0);
  });
}

/**
 * Whether the ensemble may wait in this phase, if it names the fix: one voter is absent, and another has an empty disk, so
 * the absent one may have the only copy of a write.
 */
export function mayWaitForVoter({ disks, phases }: RecoveryObservations, index: number): boolean {
  const { running, namesFix } = phases[index]!;
  const served = phases.slice(0, index + 1).flatMap(({ services }) => services.map(({ server }) => server));
  const isEmpty = (sid: number): boolean => disks[sid - 1]!.condition === "empty" && !served.includes(sid);
  return namesFix && running.length < disks.length && running.some(isEmpty);
}

/** Describes the first of `servers` that does not serve every acknowledged write at the end of the phase. */
export function findIncomplete(
  observations: RecoveryObservations,
  { final, newWrites }: Phase,
  servers: readonly number[],
): RuleViolation | undefined {
  for (const server of servers) {
    const service = final.find((each) => each.server === server);
    if (service === undefined) {
      const kind = final.length === 0 ? "no server serves" : "one member stays out";
      return { kind, detail: `server ${server} does not serve` };
    }
    const missing = missingFrom(service.writes, [...acknowledgedIn(observations), ...newWrites]);
    if (missing.length > 0)
      return { kind: "writes are missing", detail: `server ${server} serves without ${missing.join(" ")}` };
  }
  return undefined;
}
