import type { Database } from "../../src/core/tree/database.ts";
import { JuteWriter } from "../../src/protocol/jute-writer.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import { SnapshotDecoder } from "../../src/storage/snapshot/snapshot-decoder.ts";
import { SnapshotEncoder } from "../../src/storage/snapshot/snapshot-format.ts";
import type { PeerMutation } from "../observe/peer-hooks.ts";
import { show } from "../observe/txn-history.ts";
import { emptyDatabase } from "../world.ts";
import { type Feature, type FeatureContext, pick } from "./feature.ts";

interface Backup {
  readonly zxid: Zxid;
  readonly bytes: Uint8Array;
}

/** An operator who takes backups, and restores any of them through whichever server believes that it leads. */
export class Restores implements Feature {
  readonly weight = 10;
  readonly #context: FeatureContext;
  readonly #backups: Backup[] = [];
  /** The backup to restore through the next serving leader. */
  #due: Backup | undefined;

  constructor(context: FeatureContext) {
    this.#context = context;
  }

  inject(): void {
    const { world, rng } = this.#context;
    // The clients cannot work on a tree from before they had created their parent znodes.
    if (world.expected.tree.lookup("/shared") < 0) return;
    this.#backups.push(backUp(world.expected));
    this.#due = pick(this.#backups, rng);
  }

  async finish(): Promise<void> {
    this.#due = undefined;
  }

  mutate(sid: number): PeerMutation {
    const { world, logEvent, count } = this.#context;
    let offered: { readonly backup: Backup; readonly database: Database } | undefined;
    return {
      step: (input, peer) => {
        const backup = this.#due;
        if (backup === undefined || peer.state !== "leading" || !peer.isServing) return [input];
        this.#due = undefined;
        offered = { backup, database: load(backup) };
        return [input, { kind: "restoreOffered", database: offered.database }];
      },
      ready: (ready) => {
        for (const job of ready.jobs) {
          if (job.kind !== "installSnapshot" || job.database !== offered?.database) continue;
          logEvent(
            "OPERATOR",
            `server ${sid} restores the data of ${show(offered.backup.zxid)} as ${show(job.zxid)}`,
          );
          count("restores");
          world.restoreProposed(sid, job.zxid, load(offered.backup));
          offered = undefined;
        }
        return ready;
      },
    };
  }
}

function backUp(database: Database): Backup {
  const encoder = new SnapshotEncoder(database.snapshotSource(), { isLastZxidWritten: true });
  const parts: Uint8Array[] = [];
  for (let isDone = false; !isDone;) {
    const out = new JuteWriter();
    isDone = encoder.step(out, 64 * 1024);
    parts.push(out.bytes());
  }
  return { zxid: database.lastProcessedZxid, bytes: Buffer.concat(parts) };
}

function load({ zxid, bytes }: Backup): Database {
  const database = emptyDatabase();
  const decoder = new SnapshotDecoder(database);
  decoder.push(bytes);
  decoder.finish();
  database.snapshotLoaded(zxid);
  return database;
}
