import { parseDuration } from "../../base/duration.ts";
import { type OptionSection, passThrough } from "../option.ts";
import type { ValueType } from "../value-type.ts";

/** The value of `history.keep`. Null means no limit of that kind. */
export interface HistoryKeep {
  readonly ageMs: number | null;
  readonly bytes: number | null;
}

const SIZE_UNITS = new Map(
  Object.entries({ mb: 1e6, gb: 1e9, tb: 1e12, mib: 2 ** 20, gib: 2 ** 30, tib: 2 ** 40 }),
);

function parseSize(text: string): number | undefined {
  const [, amount, unit = ""] = /^(\d+(?:\.\d+)?)\s*([a-z]+)$/.exec(text.toLowerCase()) ?? [];
  return SIZE_UNITS.has(unit) ? Number(amount) * SIZE_UNITS.get(unit)! : undefined;
}

/** A time, a size or both, such as `30d,10GiB`. */
export const keepLimits: ValueType<HistoryKeep | null> = {
  name: "limits",
  range: "a time (min h d w), a size (MB GB TB MiB GiB TiB), or both: 30d,10GiB",
  isSecret: false,
  parse(text) {
    if (text.trim() === "") return { ok: true, value: null };
    const value: Record<keyof HistoryKeep, number | null> = { ageMs: null, bytes: null };
    // Files would be deleted too early for somebody who means months.
    if (/\d\s*m\b/i.test(text))
      return { ok: false, reason: "has the unit m, which is unclear. Write min for minutes, or d for days" };
    for (const part of text.trim().split(/\s*,\s*|\s+(?=\d)/)) {
      const ageMs = parseDuration(part);
      const [field, amount] =
        ageMs === undefined ? (["bytes", parseSize(part)] as const) : (["ageMs", ageMs] as const);
      if (amount === undefined)
        return { ok: false, reason: `has "${part}", which is neither a time nor a size` };
      if (value[field] !== null) return { ok: false, reason: "has two limits of the same kind" };
      value[field] = Math.round(amount);
    }
    return { ok: true, value };
  },
};

/** The history of znodes. */
export const historyOptions = {
  /** How long history is retained. Older snapshots and logs are purged, unless recovery needs them. */
  historyKeep: passThrough({
    key: "history.keep",
    type: keepLimits,
    default: null,
    defaultText: "what autopurge leaves",
    importance: "should",
    since: "Menagerie 0.2",
  }),
} satisfies OptionSection;
