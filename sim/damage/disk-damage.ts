import { nextZxid } from "../../src/protocol/zxid.ts";
import { logNames, snapshotNames } from "../../src/storage/directory/file-names.ts";
import { filesFrom } from "../../src/storage/log/log-reader.ts";
import { type Feature, type FeatureContext, pick } from "../features/feature.ts";
import { DATA_DIRECTORY, dataFileNames, LOG_DIRECTORY } from "../observe/durable-view.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";
import { markedLog, olderLog } from "./log-end.ts";
import { damageRecord, flipBit, recordsOf } from "./record-damage.ts";

const SECTOR_BYTES = 512;
/** How long after the last fault an operator steps in for the servers that no leader can repair. */
const TIMEOUT_MS = 8_000;

/** Damages the logs and snapshots of any number of servers, each while its power is off. */
export class DiskDamage implements Feature {
  readonly weight = 8;
  readonly #context: FeatureContext;
  /** For each server, the earlier contents of its damaged files by path. They serve as the operator's backup. */
  readonly #originals = new Map<number, Map<string, Uint8Array>>();

  constructor(context: FeatureContext) {
    this.#context = context;
  }

  inject(): void {
    const { members, rng, world, logEvent, count, restartLater } = this.#context;
    const member = pick(members, rng)!;
    if (!member.isOn) return;
    member.powerFailed("torn");
    restartLater(member);
    const { current = 0, isDamaged, isInstalling } = world.durable(member.sid);
    const what = current === 0 || isDamaged || isInstalling ? undefined : this.#damage(member);
    logEvent("FAULT", `power failure of ${member.host}${what === undefined ? "" : `, and ${what}`}`);
    if (what !== undefined) count(what);
    if (rng.below(3) === 0) member.powerFailsAt(rng.below(30), "reordered");
  }

  async finish(): Promise<void> {
    const { members, world, advanceUntil } = this.#context;
    const damaged = () => members.filter(({ sid }) => world.durable(sid).isDamaged);
    await advanceUntil(TIMEOUT_MS, () => damaged().every(({ isWanted }) => !isWanted));
    if (!this.#isQuorumLeft()) for (const member of damaged()) this.#putBack(member);
  }

  /**
   * Whether the undamaged servers are certain to elect a leader. During a reconfig, this rule may not be sufficient.
   */
  #isQuorumLeft(without?: number): boolean {
    const { world, shape } = this.#context;
    const intact = world.rule.voters.filter((sid) => sid !== without && !world.durable(sid).isDamaged);
    return shape.operator === "none" && world.rule.isQuorum(intact);
  }

  /** Returns what was done, or undefined if the server has no such file. */
  #damage(member: VirtualMember): string | undefined {
    const { rng, world } = this.#context;
    const names = dataFileNames(member.disk.paths());
    const snapshots = snapshotNames(names);
    // Older log files are not read at startup, so damage in them would have no effect.
    const log = pick(filesFrom(logNames(names), nextZxid(snapshots[0]!.zxid)), rng);
    const kind = rng.below(11);
    const logDirectory = this.#context.shape.hasLogDirectory ? LOG_DIRECTORY : DATA_DIRECTORY;
    if (kind > 7) return this.#loseLogEnd(member, logDirectory, kind > 8);
    if (kind > 1) {
      if (log === undefined) return undefined;
      const later = logNames(names).filter(({ zxid }) => zxid > log.zxid);
      const isLast = later.every(
        ({ name }) => recordsOf(Buffer.from(member.disk.get(logDirectory + name)!)).length === 0,
      );
      return this.#damageLog(member, logDirectory + log.name, kind, isLast);
    }
    const hit = kind === 0 ? snapshots : snapshots.slice(0, 1);
    for (const { name } of hit) {
      const bytes = Buffer.from(member.disk.get(DATA_DIRECTORY + name)!);
      bytes.set(rng.bytes(8), 16 + rng.below(bytes.length >> 1));
      this.#replace(member, DATA_DIRECTORY + name, bytes);
    }
    world.see({ kind: "snapshotDamaged", server: member.sid });
    if (hit.length < snapshots.length) return "damage to the newest snapshot";
    world.damaged(member.sid);
    return "damage to all snapshots";
  }

  #damageLog(member: VirtualMember, path: string, kind: number, isLast: boolean): string | undefined {
    const { rng, world } = this.#context;
    const bytes = Buffer.from(member.disk.get(path)!);
    const records = recordsOf(bytes);
    if (records.length === 0) return undefined;
    const sectors = Math.floor((records.at(-1)!.byteOffset - bytes.byteOffset) / SECTOR_BYTES);
    let what = "damage to records";
    if (kind === 2) {
      what = "damage to the header of a log";
      flipBit(bytes.subarray(0, 4), rng);
    } else if (kind <= 4 && sectors > 0 && !isLast && this.#isQuorumLeft(member.sid)) {
      // In the last log, zeros can look like a torn write (decision 44). The recovery matrix covers those cases.
      what = "a zeroed sector";
      const from = rng.below(sectors) * SECTOR_BYTES;
      bytes.fill(0, from, from + SECTOR_BYTES);
    } else {
      const hit = new Set([pick(records, rng)!, kind === 5 ? records.at(-1)! : pick(records, rng)!]);
      for (const record of hit) damageRecord(record, rng);
    }
    world.damaged(member.sid);
    this.#replace(member, path, bytes);
    return what;
  }

  /** No peer can tell which records a log has lost at its end, so only a leader's snapshot repairs that. */
  #loseLogEnd(member: VirtualMember, logDirectory: string, prefersOlder: boolean): string | undefined {
    const { world } = this.#context;
    const name = markedLog(member.disk);
    if (name === undefined || !this.#isQuorumLeft(member.sid)) return undefined;
    const isOlder = prefersOlder && logDirectory === LOG_DIRECTORY;
    const older = isOlder ? olderLog(member.disk, world.durable(member.sid).current!) : undefined;
    world.damaged(member.sid);
    this.#replace(member, logDirectory + name, older);
    return older === undefined ? "a missing newest log" : "an older log volume";
  }

  /** @param bytes the new content, or undefined to delete the file */
  #replace({ sid, disk }: VirtualMember, path: string, bytes: Uint8Array | undefined): void {
    const originals = this.#originals.get(sid) ?? new Map<string, Uint8Array>();
    // A log that was damaged earlier has been repaired and may have changed. A snapshot may still be damaged.
    for (const earlier of originals.keys()) if (earlier.includes("/log.")) originals.delete(earlier);
    if (!originals.has(path)) originals.set(path, disk.get(path)!);
    this.#originals.set(sid, originals);
    if (bytes === undefined) disk.delete(path);
    else disk.put(path, bytes);
  }

  #putBack(member: VirtualMember): void {
    const { world, logEvent, count } = this.#context;
    logEvent("OPERATOR", `the damaged files of ${member.host} are put back from a backup`);
    if (member.isWanted) count("repairs by an operator");
    member.powerFailed("lost");
    const disk = world.durable(member.sid);
    for (const [path, bytes] of this.#originals.get(member.sid) ?? []) {
      const isNeeded = path.includes("/log.") ? disk.isFrozen : member.disk.get(path) !== undefined;
      if (isNeeded) member.disk.put(path, bytes);
    }
    world.putBack(member.sid);
    if (member.isWanted) member.start();
  }
}
