import { cpSync, lstatSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { fourLetterWord } from "../../support/servers/four-letter-word.ts";
import {
  type ServerKind,
  type ServerProcess,
  startServerProcess,
} from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";
import { type LoggedRecord, loggedTxns, snapshotDigest, snapshotNames } from "../support/apache-files.ts";
import { COMMON_CONFIG, SUBJECT } from "../support/suite.ts";
import { type WalkedNode, walkTree } from "../support/tree-walk.ts";
import type { SessionKey } from "../support/wire-session.ts";
import { changeEarlier, writeEverything } from "./writes.ts";

type Ending = "stop" | "kill";
type Config = Readonly<Record<string, string | number | boolean>>;

interface Leg {
  readonly kind: ServerKind;
  readonly ending: Ending;
}

const CONFIG = { ...COMMON_CONFIG, snapCount: 60, preAllocSize: 256, maxSessionTimeout: 600_000 };

/**
 * The digest in every snapshot must equal the one logged with the txn that it names, whichever server wrote them. A
 * snapshot truncated by a crash has none.
 */
function expectSameDigests(dataDir: string, records: readonly LoggedRecord[]): void {
  const digests = records.filter((record) => record.digest !== undefined);
  const sections = snapshotNames(dataDir).map((name) => ({ name, section: snapshotDigest(dataDir, name) }));
  const complete = sections.filter(({ section }) => section !== undefined && section.zxid > 0n);
  expect(complete.length).toBeGreaterThan(0);
  for (const { name, section } of complete) {
    const logged = digests.findLast((record) => record.zxid <= section!.zxid);
    expect({ name, digest: section!.digest }).toEqual({ name, digest: logged?.digest });
  }
}

async function mntr(subject: ServerProcess, key: string): Promise<string | undefined> {
  const answer = await fourLetterWord(subject.port, "mntr");
  return answer
    .split("\n")
    .find((line) => line.startsWith(`${key}\t`))
    ?.split("\t")[1];
}

/** What Apache itself counts when it opens these files. */
async function mismatchesSeenByApache(config: Config, dataDir: string): Promise<string | undefined> {
  const verifier = await startServerProcess("apache-3.9", { config, dataDir });
  try {
    return await mntr(verifier, "zk_digest_mismatches_count");
  } finally {
    await verifier.dispose();
  }
}

class Relay {
  readonly #dataDir = mkdtempSync(join(tmpdir(), "interop-relay-"));
  readonly #config: Config;
  #tree: Map<string, WalkedNode> | undefined;
  #session: { readonly home: string; readonly key: SessionKey } | undefined;
  #leg = 0;
  #writer: ServerKind | undefined;
  /** The files as the previous server left them. */
  readonly #copy = mkdtempSync(join(tmpdir(), "interop-copy-"));

  constructor(config: Config) {
    this.#config = config;
  }

  /** One server opens the previous server's files, shows the same tree, writes, and stops. */
  async run(leg: Leg): Promise<void> {
    const isDigesting = this.#config["digest.enabled"] !== false;
    const isReadable = this.#config["snapshot.compression.method"] !== "snappy";
    const before = this.#leg === 0 ? [] : loggedTxns(this.#dataDir);
    rmSync(this.#copy, { recursive: true, force: true });
    // A killed server leaves its socket file, on which cpSync() fails.
    cpSync(this.#dataDir, this.#copy, { recursive: true, filter: (path) => !lstatSync(path).isSocket() });
    const subject = await startServerProcess(leg.kind, { config: this.#config, dataDir: this.#dataDir });
    try {
      if (this.#tree !== undefined) {
        if (isDigesting && isReadable) expectSameDigests(this.#dataDir, before);
        expect(Object.fromEntries(await walkTree(subject.port))).toEqual(Object.fromEntries(this.#tree));
        await this.#expectNoMismatch(subject);
      }
      const home = `/leg${++this.#leg}`;
      if (this.#session !== undefined)
        await changeEarlier(subject.port, this.#session.home, this.#session.key);
      this.#session = { home, key: await writeEverything(subject.port, home) };
      this.#tree = await walkTree(subject.port);
      this.#writer = leg.kind;
      // Snapshots are written in the background, and the checks below and in the next leg need a finished one.
      const isFinished = (name: string) =>
        !(isDigesting && isReadable) || snapshotDigest(this.#dataDir, name) !== undefined;
      await until("a second snapshot", () => snapshotNames(this.#dataDir).slice(1).some(isFinished), 60_000);
      await (leg.ending === "stop" ? subject.stop() : subject.kill());
      const logged = loggedTxns(this.#dataDir);
      const zxids = logged.map((txn) => txn.zxid);
      expect(zxids).toEqual(zxids.toSorted((a, b) => (a < b ? -1 : 1)));
      expect(logged.some((txn) => txn.digest !== undefined)).toBe(isDigesting);
      expect(snapshotNames(this.#dataDir).length).toBeGreaterThan(1);
    } finally {
      await subject.dispose();
    }
  }

  /**
   * An Apache snapshot may contain part of the txn after the one that its digest covers, because another thread applies
   * it. A reader then sees a mismatch, which the next txn resolves. So Apache's files may have as many mismatches as
   * Apache itself finds, and ours must have none.
   */
  async #expectNoMismatch(subject: ServerProcess): Promise<void> {
    const seen = await mntr(subject, "zk_digest_mismatches_count");
    const isOfApache = this.#writer?.startsWith("apache") ?? false;
    const wanted = seen !== "0" && isOfApache ? await mismatchesSeenByApache(this.#config, this.#copy) : "0";
    expect(seen, `digest mismatches: ${this.#writer} wrote, ${subject.kind} read`).toBe(wanted);
  }

  dispose(): void {
    rmSync(this.#copy, { recursive: true, force: true });
    rmSync(this.#dataDir, { recursive: true, force: true });
  }
}

const us = SUBJECT;

function leg(kind: ServerKind, ending: Ending): Leg {
  return { kind, ending };
}

const THERE_AND_BACK: readonly Leg[] = [
  leg("apache-3.8", "stop"),
  leg(us, "kill"),
  leg("apache-3.8", "kill"),
  leg(us, "stop"),
  leg("apache-3.9", "kill"),
  leg(us, "kill"),
  leg("apache-3.8", "stop"),
];
const SHORT: readonly Leg[] = [
  leg("apache-3.9", "kill"),
  leg(us, "kill"),
  leg("apache-3.8", "stop"),
  leg(us, "stop"),
  leg("apache-3.9", "stop"),
];

describe("one data directory is passed back and forth between Apache and us, with writes at every stage", () => {
  const variants: readonly (readonly [string, Config, readonly Leg[]])[] = [
    ["defaults", {}, THERE_AND_BACK],
    ["gzip snapshots", { "snapshot.compression.method": "gz" }, SHORT],
    ["snappy snapshots", { "snapshot.compression.method": "snappy" }, SHORT],
    ["without digests", { "digest.enabled": false }, SHORT],
    [
      "we begin",
      {},
      [leg(us, "kill"), leg("apache-3.8", "kill"), leg(us, "stop"), leg("apache-3.9", "stop")],
    ],
  ];
  test.each(variants)("%s", async (_name, config, legs) => {
    const relay = new Relay({ ...CONFIG, ...config });
    try {
      for (const next of legs) await relay.run(next);
    } finally {
      relay.dispose();
    }
  });
});
