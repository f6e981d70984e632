import { JuteError, type JuteReader } from "../../../protocol/jute-reader.ts";
import type { JuteWriter } from "../../../protocol/jute-writer.ts";
import { ZXID_NONE } from "../../../protocol/zxid.ts";
import { EPOCHS_MAX, type History, JOINED_MAX, type Lineage, type Provenance } from "./lineage.ts";

const PROVENANCES: readonly Provenance[] = ["unknown", "member", "non-member"];

/** Writes a lineage as it is sent between servers and stored (zab.md, Lineage). */
export function writeLineage(writer: JuteWriter, { epochs, joined, inherited }: Lineage): void {
  writer.writeInt(epochs.length);
  for (const { epoch, base, id, isUnverified } of epochs) {
    writer.writeInt(epoch);
    writer.writeLong(base);
    writer.writeLong(id);
    writer.writeInt(isUnverified ? 1 : 0);
  }
  writer.writeInt(joined.length);
  for (const sid of joined) writer.writeLong(sid);
  writer.writeLong(inherited?.zxid ?? ZXID_NONE);
  writer.writeLong(inherited?.wallMs ?? 0);
}

/** @throws JuteError if the bytes are not a lineage */
export function readLineage(reader: JuteReader): Lineage {
  const epochs = readList(reader, EPOCHS_MAX, () => ({
    epoch: reader.readInt(),
    base: reader.readZxid(),
    id: reader.readLong(),
    isUnverified: reader.readInt() !== 0,
  }));
  const joined = readList(reader, JOINED_MAX, () => reader.readLong());
  // The lineage of an earlier release ends here.
  if (reader.remaining === 0) return { epochs, joined };
  const inherited = { zxid: reader.readZxid(), wallMs: reader.readLong() };
  return inherited.zxid === ZXID_NONE ? { epochs, joined } : { epochs, joined, inherited };
}

/** Writes the history that a server attaches to its votes. Earlier releases read only the lineage. */
export function writeHistory(writer: JuteWriter, history: History): void {
  writeLineage(writer, history.lineage);
  writer.writeInt(history.currentEpoch);
  writer.writeLong(history.lastZxid);
  writer.writeLong(history.committed);
  writer.writeInt(PROVENANCES.indexOf(history.provenance));
  writer.writeLong(history.standaloneAfter ?? ZXID_NONE);
}

/** Reads what follows the lineage. @throws JuteError if it is incomplete */
export function readHistory(reader: JuteReader, sid: number, lineage: Lineage): History {
  const [currentEpoch, lastZxid, committed] = [reader.readInt(), reader.readZxid(), reader.readZxid()];
  const provenance = PROVENANCES[reader.readInt()] ?? "unknown";
  const after = reader.readZxid();
  const standaloneAfter = after === ZXID_NONE ? undefined : after;
  return { sid, lineage, currentEpoch, lastZxid, committed, provenance, standaloneAfter };
}

function readList<T>(reader: JuteReader, lengthMax: number, read: () => T): T[] {
  const length = reader.readInt();
  if (length < 0 || length > lengthMax) throw new JuteError(`a lineage with ${length} entries`);
  return Array.from({ length }, read);
}
