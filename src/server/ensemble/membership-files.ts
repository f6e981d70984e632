import { Buffer } from "node:buffer";
import type { Disk } from "../../base/ports.ts";
import type { Config } from "../../config/config.ts";
import { escapeValue } from "../../config/properties.ts";
import { type Membership, memberOf } from "../../core/quorum/membership.ts";
import { memberLines } from "../../core/quorum/membership-text.ts";
import type { QuorumView } from "../../core/quorum/quorum-view.ts";
import { ZXID_ZERO, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { writeAtomically } from "../../storage/directory/atomic-file.ts";
import { pathIn } from "../../storage/directory/file-names.ts";
import { editStaticConfig } from "./static-config-edit.ts";

/** A dynamic file holds no data, and `zkServer.sh status` reads the client port from it as any user. */
export const DYNAMIC_FILE_MODE = 0o644;

/**
 * Stores the ensemble's configuration in the files that Apache uses (quorum-protocol 5.2). The committed configuration
 * is in `<cfg>.dynamic.<version>`, to which the *static* file `<cfg>` points. A proposed one is in
 * `<cfg>.dynamic.next`. Every file is replaced as a whole, and is durable when a method resolves.
 *
 * The static file is normally `zoo.cfg`, and nothing is stored without that file or without `reconfigEnabled`. With
 * `member.seeds`, the static file is `members.cfg`.
 */
export class MembershipFiles {
  readonly #disk: Disk;
  readonly #directory: string;
  /** The name of the static file, or null if nothing is stored. */
  readonly #name: string | null;
  readonly #serverId: number;
  /** The version of the committed configuration that is on disk. */
  #stored: Zxid;

  constructor(config: Config, disk: Disk) {
    const { files, ensemble } = config;
    const path = config.joining?.membersFile ?? (ensemble.allowsReconfig ? files.configFile : null);
    const nameAt = path === null ? 0 : path.lastIndexOf("/") + 1;
    this.#disk = disk;
    this.#name = path?.slice(nameAt) ?? null;
    this.#directory = path === null ? "" : path.slice(0, Math.max(1, nameAt - 1));
    this.#serverId = files.serverId;
    this.#stored = ensemble.membership?.version ?? ZXID_ZERO;
  }

  /** Copies a static file that still has the `server.N` lines to `<cfg>.bak`, before a reconfig removes them. */
  async backUp(): Promise<void> {
    if (this.#name === null) return;
    const path = pathIn(this.#directory, this.#name);
    const bytes = await this.#disk.readFile(path);
    await writeAtomically(this.#disk, this.#directory, `${this.#name}.bak`, bytes, { like: path });
  }

  /**
   * Makes the files durable as this start has read them. A killed process may have replaced or deleted one in the page
   * cache only, and a power failure would then bring an older configuration back.
   */
  async settle(): Promise<void> {
    if (this.#name !== null) await this.#disk.syncDirectory(this.#directory);
  }

  async store({ committed, lastSeen }: QuorumView): Promise<void> {
    if (this.#name === null) return;
    if (committed.version > this.#stored) {
      await this.#activate(this.#name, committed);
      this.#stored = committed.version;
    }
    await this.#storeProposed({ committed, lastSeen });
  }

  /** Overwrites `members.cfg`, whatever it held. Resolves with the path of the dynamic file, if there is one. */
  async replace(view: QuorumView): Promise<string | null> {
    const { committed } = view;
    await this.#storeProposed(view);
    const path = committed.version === 0 ? null : await this.#writeDynamic(committed);
    const lines = path === null ? memberLines(committed) : [`dynamicConfigFile=${escapeValue(path)}`];
    await writeAtomically(this.#disk, this.#directory, this.#name!, Buffer.from(`${lines.join("\n")}\n`));
    return path;
  }

  async #writeDynamic(committed: Membership): Promise<string> {
    const dynamic = `${this.#name}.dynamic.${zxidToHex(committed.version)}`;
    await writeAtomically(
      this.#disk,
      this.#directory,
      dynamic,
      dynamicFile(memberLines(committed)),
      DYNAMIC_FILE_MODE,
    );
    return pathIn(this.#directory, dynamic);
  }

  async #storeProposed({ committed, lastSeen }: QuorumView): Promise<void> {
    const next = `${this.#name}.dynamic.next`;
    if (lastSeen !== null && lastSeen.version > committed.version) {
      const lines = [...memberLines(lastSeen), `version=${zxidToHex(lastSeen.version)}`];
      await writeAtomically(this.#disk, this.#directory, next, dynamicFile(lines), DYNAMIC_FILE_MODE);
    } else if ((await this.#disk.size(pathIn(this.#directory, next))) !== undefined) {
      await this.#disk.remove(pathIn(this.#directory, next));
      await this.#disk.syncDirectory(this.#directory);
    }
  }

  /** Writes the dynamic file before the static file points to it. Older dynamic files are kept. */
  async #activate(name: string, committed: Membership): Promise<void> {
    const dynamicConfigFile = await this.#writeDynamic(committed);
    const before = await this.#disk.readFile(pathIn(this.#directory, name));
    const edited = editStaticConfig(before, {
      dynamicConfigFile,
      // If this server's `server.N` line has a client address, a later reconfig can change that address, so
      // `clientPort` is removed from the static file.
      hasClientAddress: (memberOf(committed, this.#serverId)?.client ?? null) !== null,
    });
    await writeAtomically(this.#disk, this.#directory, name, edited);
  }
}

/** Encodes the lines as Apache does: they are sorted as text, and the last one has no newline. */
function dynamicFile(lines: readonly string[]): Buffer {
  return Buffer.from([...lines].sort().join("\n"), "latin1");
}
