import { type Options, passThrough } from "../option.ts";
import type { ValueType } from "../value-type.ts";

/** The value of `history.keep`. Null means no limit of that kind. */
export interface HistoryKeep {
  readonly ageMs: number | null;
  readonly bytes: number | null;
}

/** There is no `m`, because files would be deleted too early for somebody who means months. */
const UNITS = new Map<string, readonly [keyof HistoryKeep, number]>([
  ["min", ["ageMs", 60_000]],
  ["h", ["ageMs", 3_600_000]],
  ["d", ["ageMs", 86_400_000]],
  ["w", ["ageMs", 604_800_000]],
  ["mb", ["bytes", 1e6]],
  ["gb", ["bytes", 1e9]],
  ["tb", ["bytes", 1e12]],
  ["mib", ["bytes", 2 ** 20]],
  ["gib", ["bytes", 2 ** 30]],
  ["tib", ["bytes", 2 ** 40]],
]);

/** A time, a size or both, such as `30d,10GiB`. */
export const keepLimits: ValueType<HistoryKeep | null> = {
  name: "limits",
  range: "a time (min h d w), a size (MB GB TB MiB GiB TiB), or both: 30d,10GiB",
  isSecret: false,
  parse(text) {
    if (text.trim() === "") return { ok: true, value: null };
    const value: Record<keyof HistoryKeep, number | null> = { ageMs: null, bytes: null };
    for (const part of text.trim().split(/\s*,\s*|\s+(?=\d)/)) {
      const [, amount, unit = ""] = /^(\d+(?:\.\d+)?)\s*([a-z]+)$/.exec(part.toLowerCase()) ?? [];
      const [field, factor = 0] = UNITS.get(unit) ?? [];
      if (field === undefined)
        return { ok: false, reason: `has "${part}", which is neither a time nor a size` };
      if (value[field] !== null) return { ok: false, reason: "has two limits of the same kind" };
      value[field] = Math.round(Number(amount) * factor);
    }
    return { ok: true, value };
  },
};

/** The history of znodes. */
export const historyOptions = {
  /** How far back history reaches. Older snapshots and logs are purged, unless recovery needs them. */
  historyKeep: passThrough({
    key: "history.keep",
    type: keepLimits,
    default: null,
    defaultText: "what autopurge leaves",
    importance: "should",
    since: "Menagerie 0.2",
  }),
} satisfies Options;
