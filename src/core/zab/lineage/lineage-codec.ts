// How a lineage and a history (both defined in `lineage.ts`) are sent between servers and stored. The last fields are
// optional, so each reader accepts bytes that end early. docs/internals/repair.md#formats has the formats.
import { JuteError, type JuteReader } from "../../../protocol/jute-reader.ts";
import type { JuteWriter } from "../../../protocol/jute-writer.ts";
import { type Codec, int, long, record, vector, zxid } from "../../../protocol/record.ts";
import { ZXID_NONE } from "../../../protocol/zxid.ts";
import {
  type ChangeBounds,
  EPOCHS_MAX,
  type History,
  JOINED_MAX,
  type Lineage,
  type LineageOffer,
  PROVENANCES,
  SAMPLED_MAX,
} from "./lineage.ts";

const flag: Codec<boolean> = {
  ...int,
  read: (r) => r.readInt() !== 0,
  write: (w, v) => w.writeInt(Number(v)),
};
const sids = list(long, JOINED_MAX);
const EpochStart = record("EpochStart", { epoch: int, base: zxid, id: long, isUnverified: flag });
/** The first part of a lineage. A file that an earlier release has stored has only this part. */
const Outline = record("Outline", { epochs: list(EpochStart, EPOCHS_MAX), joined: sids });
/** The second part of a lineage: `inherited`, with the zxid -1 if there is none, and `founders`. */
const Origin = record("Origin", { zxid, wallMs: long, founders: sids });
/**
 * The fields of a history that follow its lineage. `author` is the provenance, and `after` is `standaloneAfter` or -1.
 */
const Holdings = record("Holdings", {
  currentEpoch: int,
  lastZxid: zxid,
  committed: zxid,
  author: int,
  after: zxid,
});
const oldest = list(record("Znode", { czxid: zxid, ctime: long }), SAMPLED_MAX);
const RootSample = record("RootSample", { zxid, hasDeleted: flag, oldest });
const Changes = record("Changes", { lastChange: zxid, committedChange: zxid });
/** The end of a Menagerie leader's LEADERINFO, which describes its tree. */
export const OFFERED_TREE: Codec<NonNullable<LineageOffer["tree"]>> = record("OfferedTree", {
  root: RootSample,
  lastChange: zxid,
});
export const CHANGE_BOUNDS: Codec<ChangeBounds> = record("ChangeBounds", { min: zxid, max: zxid });

export function writeLineage(writer: JuteWriter, lineage: Lineage): void {
  Outline.write(writer, lineage);
  Origin.write(writer, {
    zxid: ZXID_NONE,
    wallMs: 0,
    ...lineage.inherited,
    founders: lineage.founders ?? [],
  });
}

/** @throws JuteError if the bytes are not a lineage */
export function readLineage(reader: JuteReader): Lineage {
  const outline = Outline.read(reader);
  if (reader.remaining === 0) return outline;
  const { founders, ...inherited } = Origin.read(reader);
  return { ...outline, inherited: inherited.zxid === ZXID_NONE ? undefined : inherited, founders };
}

export function writeHistory(writer: JuteWriter, history: History): void {
  const { lineage, provenance, standaloneAfter: after = ZXID_NONE, root } = history;
  writeLineage(writer, lineage);
  Holdings.write(writer, { ...history, author: PROVENANCES.indexOf(provenance), after });
  if (root === undefined) return;
  RootSample.write(writer, root);
  const { lastChange, committedChange = history.committed } = history;
  if (lastChange !== undefined) Changes.write(writer, { lastChange, committedChange });
}

/**
 * Reads the history that a server has attached to its vote.
 *
 * @param guess supplies the other fields if only a lineage is attached
 * @throws JuteError if the bytes are incomplete
 */
export function readHistory(reader: JuteReader, guess: History): History {
  const lineage = readLineage(reader);
  if (reader.remaining === 0) return { ...guess, lineage };
  const { author, after, ...position } = Holdings.read(reader);
  const root = reader.remaining > 0 ? RootSample.read(reader) : undefined;
  const changes = reader.remaining > 0 ? Changes.read(reader) : undefined;
  const provenance = PROVENANCES[author] ?? "unknown";
  const standaloneAfter = after === ZXID_NONE ? undefined : after;
  return { sid: guess.sid, lineage, ...position, ...changes, provenance, standaloneAfter, root };
}

/** A codec for a vector that rejects null, and more than `lengthMax` elements. */
function list<T>(element: Codec<T>, lengthMax: number): Codec<readonly T[]> {
  const unlimited = vector(element);
  const read = (reader: JuteReader): readonly T[] => {
    const items = unlimited.read(reader);
    if (items === null || items.length > lengthMax) throw new JuteError("a lineage of an invalid length");
    return items;
  };
  return { ...unlimited, read };
}
