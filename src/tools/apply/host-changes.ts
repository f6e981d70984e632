import { shownValueOf, withoutUrlPasswords } from "../../base/shown-path.ts";
import { type HostFiles, isSecretKey } from "./directory/ensemble-files.ts";
import { CONFIG_FILE, UNIT_FILE } from "./directory/ensemble-plan.ts";
import { settingsAmong } from "./host-state.ts";

/** A setting of a systemd unit. */
export interface UnitLine {
  readonly section: string;
  readonly line: string;
}

/** One line for each difference in these files. It shows no secret. */
export function describeChanges(before: HostFiles, after: HostFiles, names: readonly string[]): string[] {
  return [...new Set(names)].sort().flatMap((name) => {
    if (before[name] === after[name]) return [];
    if (before[name] === undefined || after[name] === undefined)
      return `${name}: ${name in after ? "new" : "removed"}`;
    if (name !== CONFIG_FILE && name !== UNIT_FILE) return `${name}: replaced`;
    const old = linesOf(before, name);
    const next = linesOf(after, name);
    return [
      ...old.filter((line) => !next.includes(line)).map((line) => `${name}: - ${withoutSecret(line)}`),
      ...next.filter((line) => !old.includes(line)).map((line) => `${name}: + ${withoutSecret(line)}`),
    ];
  });
}

/** A `key=value` line of zoo.cfg or a unit, as it may be printed. */
export function withoutSecret(line: string): string {
  const key = line.split("=", 1)[0]!;
  const value = line.slice(key.length + 1);
  const isMisplaced =
    /(location|path|file|config)$/i.test(key) && value !== "" && shownValueOf(key, value) !== value;
  return isSecretKey(key) || isMisplaced || key.trim() === "Environment"
    ? `${key}=***`
    : withoutUrlPasswords(line);
}

export function unitLines(text = ""): UnitLine[] {
  let section = "";
  return text
    .replace(/\\\r?\n/g, " ")
    .split("\n")
    .map((line) => line.trim())
    .flatMap((line) => {
      if (line.startsWith("[")) section = line;
      return /^([#;[]|$)/.test(line) ? [] : { section, line };
    });
}

function linesOf(files: HostFiles, name: string): string[] {
  return name === UNIT_FILE
    ? unitLines(files[name]).map(({ line }) => line)
    : [...settingsAmong(files)].map((entry) => entry.join("="));
}
