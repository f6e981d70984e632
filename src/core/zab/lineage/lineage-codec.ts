import { JuteError, type JuteReader } from "../../../protocol/jute-reader.ts";
import type { JuteWriter } from "../../../protocol/jute-writer.ts";
import { EPOCHS_MAX, JOINED_MAX, type Lineage } from "./lineage.ts";

/** Writes a lineage as it is sent between servers and stored (zab.md, Lineage). */
export function writeLineage(writer: JuteWriter, { epochs, joined }: Lineage): void {
  writer.writeInt(epochs.length);
  for (const { epoch, base, id, isUnverified } of epochs) {
    writer.writeInt(epoch);
    writer.writeLong(base);
    writer.writeLong(id);
    writer.writeInt(isUnverified ? 1 : 0);
  }
  writer.writeInt(joined.length);
  for (const sid of joined) writer.writeLong(sid);
}

/** @throws JuteError if the bytes are not a lineage */
export function readLineage(reader: JuteReader): Lineage {
  const epochs = readList(reader, EPOCHS_MAX, () => ({
    epoch: reader.readInt(),
    base: reader.readZxid(),
    id: reader.readLong(),
    isUnverified: reader.readInt() !== 0,
  }));
  return { epochs, joined: readList(reader, JOINED_MAX, () => reader.readLong()) };
}

function readList<T>(reader: JuteReader, lengthMax: number, read: () => T): T[] {
  const length = reader.readInt();
  if (length < 0 || length > lengthMax) throw new JuteError(`a lineage with ${length} entries`);
  return Array.from({ length }, read);
}
