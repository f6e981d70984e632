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
  const [blockers, notes] = [new Map<string, string[]>(), new Map<string, string[]>()];
  for (const member of members.filter(({ isApache }) => isApache)) {
    const add = (list: typeof notes, text: string) =>
      list.set(text, [...(list.get(text) ?? []), member.name]);
    if (!member.hasProperties)
      add(
        notes,
        "The -D flags and most keys of zoo.cfg were not read, so a lost setting can go unnoticed. That needs --admin.",
      );
    const file = fileOf(member, members, files);
    if (file === undefined) {
      add(notes, "The settings were not compared. Name a copy of each member's zoo.cfg with --config-file.");
      continue;
    }
    const { changes, unverified } = compareSettings(member, file, accepted);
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

/**
 * A copy does not say whose it is. It is taken for another member's if it sets a value, such as a port, that the other
 * member has in place of this one's. That does not apply if every member has a file: the closest one is then its own.
 */
function fileOf(
  member: EffectiveSettings,
  members: readonly RunningSettings[],
  files: readonly EffectiveSettings[],
): EffectiveSettings | undefined {
  const changesBy = (file: EffectiveSettings) => compareSettings(member, file).changes;
  const foreignValues = (file: EffectiveSettings): number =>
    changesBy(file).filter(
      ({ key }) =>
        file.values[key] && member.values[key] && members.some((other) => agreeOn(key, other, file)),
    ).length;
  return files
    .filter((file) => files.length >= members.length || foreignValues(file) === 0)
    .sort((a, b) => foreignValues(a) - foreignValues(b) || changesBy(a).length - changesBy(b).length)[0];
}
