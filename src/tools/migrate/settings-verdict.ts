import { agreeOn, compareSettings, RESTORE_ADVICE } from "./compare-settings.ts";
import type { Compatibility } from "./compatibility.ts";
import type { EffectiveSettings } from "./effective-settings.ts";

/** A running member with its settings. */
export interface RunningSettings extends EffectiveSettings {
  readonly name: string;
  readonly isApache: boolean;
}

/**
 * Compares each Apache member with the files of its replacement.
 * @param accepted the keys that may change
 */
export function settingsVerdict(
  members: readonly RunningSettings[],
  files: readonly EffectiveSettings[],
  accepted: readonly string[],
): Compatibility {
  const blockers = new Map<string, string[]>();
  const notes = new Map<string, string[]>();
  const pairs = pairUp(members, files);
  for (const member of members.filter(({ isApache }) => isApache)) {
    const add = (list: typeof notes, text: string) =>
      list.set(text, [...new Set(list.get(text)).add(member.name)]);
    if (!member.hasProperties)
      add(
        notes,
        "The -D flags and most keys of zoo.cfg were not read, so a lost setting can go unnoticed. That needs --admin.",
      );
    const own = pairs.filter((pair) => pair.member === member);
    if (own.length === 0) {
      add(notes, "The settings were not compared. Name a copy of each member's zoo.cfg with --config-file.");
      continue;
    }
    const comparisons = own.map(({ file }) => compareSettings(member, file, accepted));
    const changes = comparisons.flatMap((each) => each.changes);
    const unverified = [...new Set(comparisons.flatMap((each) => each.unverified))];
    for (const { key, isLoss, text } of changes) {
      if (isLoss) add(blockers, `${text} ${RESTORE_ADVICE} If the change is intended, pass --accept ${key}.`);
      else add(notes, text);
    }
    if (unverified.length > 0)
      add(
        notes,
        `The files do not show these settings, so they were not compared: ${unverified.join(", ")}.`,
      );
  }
  const lines = (list: typeof notes): string[] =>
    [...list].map(([text, names]) => `${names.join(", ")}: ${text}`);
  return { blockers: lines(blockers), notes: lines(notes) };
}

interface Pair {
  readonly member: RunningSettings;
  readonly file: EffectiveSettings;
}

/**
 * A copy does not say whose it is, so the most similar members and files are paired. They are first paired one to one,
 * so that a complete file cannot hide a loss in another. With fewer files than members, a file is taken for another
 * member's if it sets a value, such as a port, that the other member has in place of this one's.
 */
function pairUp(members: readonly RunningSettings[], files: readonly EffectiveSettings[]): Pair[] {
  const candidates = members
    .flatMap((member) =>
      files.map((file) => {
        const { changes } = compareSettings(member, file);
        const foreign = changes.filter(
          ({ key }) =>
            file.values[key] && member.values[key] && members.some((other) => agreeOn(key, other, file)),
        );
        // A replaced member may report so little that it resembles every file.
        const distance = member.isApache ? changes.length : Number.MAX_SAFE_INTEGER;
        return { member, file, foreignValues: foreign.length, distance };
      }),
    )
    .filter(({ foreignValues }) => files.length >= members.length || foreignValues === 0)
    .sort((a, b) => a.foreignValues - b.foreignValues || a.distance - b.distance);
  const pairs: Pair[] = [];
  const isFree = (pair: Pair, side: keyof Pair): boolean =>
    pairs.every((other) => other[side] !== pair[side]);
  for (const pair of candidates) if (isFree(pair, "member") && isFree(pair, "file")) pairs.push(pair);
  for (const pair of candidates) if (isFree(pair, "member") || isFree(pair, "file")) pairs.push(pair);
  return pairs;
}
