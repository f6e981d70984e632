import { JuteError, type JuteReader } from "../../../protocol/jute-reader.ts";
import type { JuteWriter } from "../../../protocol/jute-writer.ts";
import { ZXID_NONE } from "../../../protocol/zxid.ts";
import {
  EPOCHS_MAX,
  type History,
  JOINED_MAX,
  type Lineage,
  type Provenance,
  SAMPLED_MAX,
} from "./lineage.ts";

const PROVENANCES: readonly Provenance[] = ["unknown", "member", "non-member"];

/** Writes a lineage as it is sent between servers and stored (zab.md, Lineage). */
export function writeLineage(
  writer: JuteWriter,
  { epochs, joined, inherited, founders = [] }: Lineage,
): void {
  writeList(writer, epochs, ({ epoch, base, id, isUnverified }) => {
    writer.writeInt(epoch);
    writer.writeLong(base);
    writer.writeLong(id);
    writer.writeInt(isUnverified ? 1 : 0);
  });
  writeList(writer, joined, (sid) => writer.writeLong(sid));
  writer.writeLong(inherited?.zxid ?? ZXID_NONE);
  writer.writeLong(inherited?.wallMs ?? 0);
  writeList(writer, founders, (sid) => writer.writeLong(sid));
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
  const founders = readList(reader, JOINED_MAX, () => reader.readLong());
  return { epochs, joined, inherited: inherited.zxid === ZXID_NONE ? undefined : inherited, founders };
}

/** Writes the history that a server attaches to its votes. Earlier releases read only the lineage. */
export function writeHistory(writer: JuteWriter, history: History): void {
  writeLineage(writer, history.lineage);
  writer.writeInt(history.currentEpoch);
  writer.writeLong(history.lastZxid);
  writer.writeLong(history.committed);
  writer.writeInt(PROVENANCES.indexOf(history.provenance));
  writer.writeLong(history.standaloneAfter ?? ZXID_NONE);
  if (history.root === undefined) return;
  writer.writeLong(history.root.zxid);
  writer.writeInt(history.root.hasDeleted ? 1 : 0);
  writeList(writer, history.root.oldest, ({ czxid, ctime }) => {
    writer.writeLong(czxid);
    writer.writeLong(ctime);
  });
}

/** @param guess supplies what an earlier release does not send @throws JuteError if the bytes are incomplete */
export function readHistory(reader: JuteReader, guess: History): History {
  const lineage = readLineage(reader);
  if (reader.remaining === 0) return { ...guess, lineage };
  const [currentEpoch, lastZxid, committed] = [reader.readInt(), reader.readZxid(), reader.readZxid()];
  const provenance = PROVENANCES[reader.readInt()] ?? "unknown";
  const after = reader.readZxid();
  const standaloneAfter = after === ZXID_NONE ? undefined : after;
  const history = { sid: guess.sid, lineage, currentEpoch, lastZxid, committed, provenance, standaloneAfter };
  if (reader.remaining === 0) return history;
  const [zxid, hasDeleted] = [reader.readZxid(), reader.readInt() !== 0];
  const oldest = readList(reader, SAMPLED_MAX, () => ({
    czxid: reader.readZxid(),
    ctime: reader.readLong(),
  }));
  return { ...history, root: { zxid, hasDeleted, oldest } };
}

function writeList<T>(writer: JuteWriter, items: readonly T[], write: (item: T) => void): void {
  writer.writeInt(items.length);
  for (const item of items) write(item);
}

function readList<T>(reader: JuteReader, lengthMax: number, read: () => T): T[] {
  const length = reader.readInt();
  if (length < 0 || length > lengthMax) throw new JuteError(`a lineage with ${length} entries`);
  return Array.from({ length }, read);
}
