/** Finds what was edited on the hosts, and copies it into the operator's files. */

import { isHostSpecific } from "../../monitor/health/shared-settings.ts";
import { RolloutStoppedError } from "../rollout/rolling-change.ts";
import { type EnsembleFiles, extraPath, type HostFiles, settingsIn } from "./directory/ensemble-files.ts";
import { CONFIG_FILE, type EnsemblePlan, pathsOf, UNIT_FILE } from "./directory/ensemble-plan.ts";
import { initialSettings, layoutSettings, NEW_ENSEMBLE_SETTINGS } from "./directory/server-files.ts";
import { formerUnitLines, serverUnit } from "./directory/systemd-units.ts";
import { unitLines, withoutSecret } from "./host-changes.ts";
import { type HostState, isInstalled, settingsAmong } from "./host-state.ts";

/** Something on a host that neither was installed there nor is wanted there. */
export interface HostEdit {
  readonly host: HostState;
  /** A setting of zoo.cfg, text that was added to a generated file, or a whole file. */
  readonly kind: "setting" | "addition" | "file";
  /** The key of a setting, or else the name of the file. */
  readonly name: string;
  /** Undefined for a deletion. */
  readonly value: string | undefined;
  readonly description: string;
  /** The operator's directory has changed the same thing. */
  readonly isConflict?: boolean;
}

const ENVIRONMENT_FILES = ["java.env", "zookeeper-env.sh"];
/** The host script's name for `zookeeper.service.d/NAME.conf`. */
const DROP_IN = /^zookeeper\.service\..+\.conf$/;

/** The edits of a host, except those of its certificates. Before the adoption, that is all which `init` did not write. */
export function editsOf(plan: EnsemblePlan, files: EnsembleFiles, host: HostState): HostEdit[] {
  if (!isInstalled(host)) return [];
  const known =
    plan.isAdopted || (host.change && CONFIG_FILE in host.applied)
      ? host
      : { ...host, applied: {}, attempted: {} };
  const sources = [settingsIn(NEW_ENSEMBLE_SETTINGS), settingsAmong(host.applied)];
  const isFromInit = ({ name, value }: HostEdit): boolean =>
    value !== undefined && sources.every((settings) => settings.get(name) === value);
  return [settingEdits, unitEdits, fileEdits]
    .flatMap((find) => find(plan, files, known))
    .filter((edit) => !isFromInit(edit));
}

function settingEdits(plan: EnsemblePlan, files: EnsembleFiles, host: HostState): HostEdit[] {
  const hasRecord = CONFIG_FILE in host.applied;
  const base = hasRecord
    ? settingsAmong(host.applied)
    : settingsIn(layoutSettings(plan, host) + initialSettings(plan));
  const live = settingsAmong(host.live);
  const wanted = files.settingsOf(host);
  const expected = [base, wanted, ...(CONFIG_FILE in host.attempted ? [settingsAmong(host.attempted)] : [])];
  return (
    [...new Set([...live.keys(), ...base.keys()])]
      .filter((key) => expected.every((settings) => settings.get(key) !== live.get(key)))
      // The first release of `init` had no revocation lists.
      .filter((key) => hasRecord || live.has(key) || !key.endsWith(".crl.location"))
      .map((name) => ({
        host,
        kind: "setting",
        name,
        value: live.get(name),
        description: live.has(name) ? withoutSecret(`${name}=${live.get(name)}`) : `${name} was deleted`,
        isConflict: wanted.get(name) !== base.get(name),
      }))
  );
}

function unitEdits(plan: EnsemblePlan, files: EnsembleFiles, host: HostState): HostEdit[] {
  const paths = pathsOf(plan, host);
  const base = host.applied[UNIT_FILE] ?? [serverUnit(paths), ...formerUnitLines(paths)].join("\n");
  const wanted = files.of(host, [])[UNIT_FILE];
  const expected = [base, host.attempted[UNIT_FILE], wanted]
    .flatMap((text) => unitLines(text))
    .map(({ line }) => line);
  const backups = [paths.backupTo, settingsAmong(host.live).get("backup.to")];
  // Units had to list the backups, which made a start depend on their share.
  const withoutBackups = (line: string): string =>
    line.startsWith("ReadWritePaths=")
      ? line.replace(/ -?(\S+)/g, (word, path) => (backups.includes(path) ? "" : word))
      : line;
  return unitLines(host.live[UNIT_FILE])
    .filter(({ line }) => !expected.includes(line) && !expected.includes(withoutBackups(line)))
    .map(({ section, line }) => ({
      host,
      kind: "addition",
      name: UNIT_FILE,
      // systemd adds a second command to the first, unless the list is reset.
      value: `${section}\n${line.startsWith("ExecStart=") ? "ExecStart=\n" : ""}${withoutBackups(line)}\n`,
      description: `${withoutSecret(line)} in ${UNIT_FILE}`,
    }));
}

/** The files that the wanted settings name, and that only the host has. */
export function missingFiles(plan: EnsemblePlan, host: HostState, wanted: HostFiles): string[] {
  return namedFiles(wanted, pathsOf(plan, host).configDir).filter(
    (name) => !name.includes("/") && name in host.live && !(name in wanted),
  );
}

function namedFiles(files: HostFiles, configDir: string): string[] {
  const texts = [
    ...Object.values(files).map((text) => text.replace(/^\s*#.*/gm, "")),
    ...settingsAmong(files).values(),
  ];
  return texts
    .flatMap((text) => text.split(`${configDir}/`).slice(1))
    .flatMap((rest) => /^(?:\.?\/)*([\w./-]+)/.exec(rest)?.[1] ?? []);
}

/** A file that the server does not use is left alone. */
function fileEdits(plan: EnsemblePlan, files: EnsembleFiles, host: HostState): HostEdit[] {
  const { live, applied, attempted } = host;
  const wanted = files.of(host, []);
  const { configDir } = pathsOf(plan, host);
  const named = namedFiles(live, configDir);
  const missing = missingFiles(plan, host, wanted);
  const isUsed = (name: string): boolean =>
    ENVIRONMENT_FILES.includes(name) ||
    DROP_IN.test(name) ||
    name in wanted ||
    name in applied ||
    named.includes(name);
  return Object.entries(live)
    .filter(([name]) => !name.includes("/") && name !== CONFIG_FILE && name !== UNIT_FILE && isUsed(name))
    .filter(
      ([name, text]) =>
        missing.includes(name) || [applied, attempted, wanted].every((version) => version[name] !== text),
    )
    .map(([name, value]) => ({
      host,
      kind: "file",
      name,
      value,
      description: `the file ${name}${missing.includes(name) ? ", which the settings name and the directory lacks" : ""}`,
      isConflict: !missing.includes(name) && wanted[name] !== applied[name],
    }));
}

/**
 * Copies edits into the operator's files, and returns the path for each. An edit applies to all hosts, unless they
 * disagree or it describes one machine.
 */
export function keepEdits(
  edits: readonly HostEdit[],
  files: EnsembleFiles,
  hosts: readonly HostState[],
): string[] {
  const appended = new Set<string>();
  const installed = hosts.filter(isInstalled);
  return edits.map(({ host, kind, name, value, description }) => {
    const related = edits.filter((other) => other.kind === kind && other.name === name);
    const equalCount = related.filter((other) => other.value === value).length;
    const isOwn =
      kind === "setting"
        ? isHostSpecific(name) && (equalCount < installed.length || installed.length === 1)
        : name.endsWith("keystore.pem") || (kind === "file" && files.has(extraPath(name, host)));
    const needsAll = kind === "addition" || DROP_IN.test(name);
    const owner = isOwn || equalCount < (needsAll ? installed.length : related.length) ? host : undefined;
    if (kind === "setting") {
      const path = files.set(name, value, owner);
      if (files.settingsOf(host).get(name) === value) return path;
      throw new RolloutStoppedError(
        `An edit on ${host.name} cannot be kept: ${description}. Give it a value in ${CONFIG_FILE}, or use --edits discard.`,
      );
    }
    const path = extraPath(name, owner);
    if (kind === "file") files.put(path, value!);
    else if (!appended.has(path + value)) files.append(path, value!);
    appended.add(path + value);
    return path;
  });
}
