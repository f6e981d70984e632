import { existsSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { decodeText } from "../../../base/decode-text.ts";
import { ConfigError } from "../../../config/config-error.ts";
import { hideSecrets } from "../../../config/hide-secrets.ts";
import { isEnsembleKey } from "../../../config/option-reader.ts";
import { escapeValue } from "../../../config/properties.ts";
import { readSettings } from "../../../config/settings.ts";
import { replaceSettings } from "../../../server/ensemble/static-config-edit.ts";
import { makeDirectory } from "../../../storage/node-directory.ts";
import { replaceFiles } from "../../certs/private-files.ts";
import { DirectoryError } from "./directory-error.ts";
import {
  CONFIG_FILE,
  type EnsemblePlan,
  EXTRA_FILES,
  folderOf,
  HOST_SCRIPT,
  type PlannedServer,
  pathsOf,
  UNIT_FILE,
} from "./ensemble-plan.ts";
import { initialSettings, layoutSettings } from "./server-files.ts";
import { serverUnit } from "./systemd-units.ts";

/** Files by their path in a host's configuration directory. Each character stands for one byte. */
export type HostFiles = Readonly<Record<string, string>>;

/** A host reports only the files of its configuration directory up to this size. */
export const FILE_BYTES_MAX: number = 2 ** 20;
const INSTALLED_PATH = /^([^/]+|(quorum-)?tls\/(keystore|truststore|crl)\.pem)$/;
const FILE_NAME = /^\w[\w.-]*$/;

/** Whether the running ensemble owns this key of zoo.cfg. */
export function isMembershipKey(key: string): boolean {
  return isEnsembleKey(key) || key === "dynamicConfigFile" || key === "peerType";
}

export function isSecretKey(key: string): boolean {
  return hideSecrets(`${key}=x`) !== `${key}=x`;
}

/** The settings of a zoo.cfg. @throws DirectoryError */
export function settingsIn(text = "", file: string = CONFIG_FILE): Map<string, string> {
  try {
    return new Map(
      [...readSettings(file, Buffer.from(text, "latin1"))].map(([key, { value }]) => [key, value]),
    );
  } catch (error) {
    throw error instanceof ConfigError ? new DirectoryError(error.message) : error;
  }
}

/** Writes files below a directory, each atomically. It spares the flush of one that is unchanged. */
export function writeFiles(directory: string, files: HostFiles): void {
  for (const [name, text] of Object.entries(files)) {
    const path = join(directory, name);
    if (existsSync(path) && readFileSync(path, "latin1") === text) continue;
    const folder = dirname(path);
    makeDirectory(folder, 0o700);
    replaceFiles(folder, { [basename(name)]: Buffer.from(text, "latin1") });
  }
}

/**
 * What the operator has written for the hosts: the shared zoo.cfg, `files/` for all hosts, and `files/HOST/` for one.
 * Changes stay in memory until {@link save}. Its methods throw DirectoryError.
 */
export class EnsembleFiles {
  readonly #plan: EnsemblePlan;
  readonly #files = new Map<string, string>();
  readonly #superseded = new Map<string, string>();
  readonly #changed = new Set<string>();

  /** @param defaults the shared zoo.cfg of a directory that has none yet */
  constructor(plan: EnsemblePlan, defaults: string = initialSettings(plan)) {
    this.#plan = plan;
    const { directory, isAdopted } = plan;
    const extras = join(directory, EXTRA_FILES);
    const names = existsSync(extras) ? readdirSync(extras, { recursive: true, encoding: "utf8" }) : [];
    for (const name of [
      CONFIG_FILE,
      ...names.map((each) => `${EXTRA_FILES}/${each.replaceAll("\\", "/")}`),
    ]) {
      const stat = statSync(join(directory, name), { throwIfNoEntry: false });
      // Editors leave hidden files and copies.
      if (!stat?.isFile() || /\/[.#]|~$/.test(name)) continue;
      if (
        !FILE_NAME.test(basename(name).replace(/^zoo\.cfg\..*/, "")) ||
        [HOST_SCRIPT, "myid"].includes(basename(name))
      )
        throw this.#invalid(
          name,
          "has a reserved name, or one with other characters than letters, digits and ._-",
        );
      if (stat.size > FILE_BYTES_MAX) throw this.#invalid(name, "is larger than 1 MiB");
      const bytes = readFileSync(join(directory, name));
      const markers = basename(name) === CONFIG_FILE ? /^([<=>|])\1{6}( |$)/ : /^([<>])\1{6} /;
      const line =
        1 +
        decodeText(bytes)
          .split(/\r\n?|\n/)
          .findIndex((each) => markers.test(each));
      if (line > 0) throw this.#invalid(name, `line ${line} is a conflict marker. Finish the merge`);
      this.#files.set(name, bytes.toString("latin1"));
    }
    if (!this.#files.has(CONFIG_FILE)) {
      if (isAdopted) throw this.#invalid(CONFIG_FILE, "is missing. Restore it from your copy");
      this.put(CONFIG_FILE, defaults);
    }
    // The directory of an earlier release has no such file, so the operator may have begun it with a single line.
    const shared = this.#settingsAt(CONFIG_FILE);
    if (!isAdopted && !shared.has("tickTime"))
      for (const [key, value] of settingsIn(initialSettings(plan)))
        if (!shared.has(key)) this.edit(CONFIG_FILE, key, value);
  }

  /** All of the operator's files, by their path in the directory. */
  get all(): HostFiles {
    return Object.fromEntries(this.#files);
  }

  /** The files that none of these hosts gets, such as those in the folder of a misspelt host. */
  unusedBy(hosts: readonly PlannedServer[]): string[] {
    const folders = hosts.flatMap((host) => layersOf("", host));
    const isUsed = (path: string): boolean =>
      folders.some((folder) => path.startsWith(folder) && INSTALLED_PATH.test(path.slice(folder.length)));
    return [...this.#files.keys()].filter((path) => path !== CONFIG_FILE && !isUsed(path));
  }

  /** The file and line in which the operator has given a host this setting. */
  placeOf(key: string, host: PlannedServer): string | undefined {
    for (const path of [CONFIG_FILE, ...layersOf(CONFIG_FILE, host)].reverse()) {
      const origin = readSettings(path, Buffer.from(this.#files.get(path) ?? "", "latin1")).get(key)?.origin;
      if (origin?.kind === "file") return `${join(this.#plan.directory, path)} line ${origin.line}`;
    }
    return undefined;
  }

  /** The settings of a host, without its members. */
  settingsOf(host: PlannedServer): Map<string, string> {
    const layers = [CONFIG_FILE, ...layersOf(CONFIG_FILE, host)].flatMap((path) => [
      ...this.#settingsAt(path),
    ]);
    return new Map([...settingsIn(layoutSettings(this.#plan, host)), ...layers]);
  }

  /** The files of a host, without its certificates. */
  of(
    host: PlannedServer,
    memberLines: readonly string[],
    settings: ReadonlyMap<string, string> = this.settingsOf(host),
  ): HostFiles {
    const extras = layersOf("", host).flatMap((prefix) =>
      [...this.#files]
        .filter(([path]) => `${dirname(path)}/` === prefix)
        .map(([path, text]) => [basename(path), text]),
    );
    const unit = serverUnit(
      {
        ...pathsOf(this.#plan, host),
        dataDir: settings.get("dataDir")!,
        dataLogDir: settings.get("dataLogDir") || undefined,
        backupTo: settings.get("backup.to") ?? "",
      },
      Number(settings.get("request_throttler.shutdownTimeout") ?? 0),
    );
    const lines = [...settings].map(([key, value]) => `${escapeValue(key)}=${escapeValue(value)}`);
    const header = "# Generated. Edit zoo.cfg in the directory of menagerie init, and run menagerie apply.";
    const additions = this.versionsOf(UNIT_FILE, host).map((text) => decodeText(Buffer.from(text, "latin1")));
    return {
      ...Object.fromEntries(extras),
      [CONFIG_FILE]: [header, ...lines, ...memberLines, ""].join("\n"),
      [UNIT_FILE]: Buffer.from([unit, ...additions].join("\n[Service]\n")).toString("latin1"),
    };
  }

  /** The operator's versions of a file for all hosts and for this one, as far as they exist. */
  versionsOf(name: string, host: PlannedServer): string[] {
    return layersOf(name, host).flatMap((path) => this.#files.get(path) ?? []);
  }

  /** Sets or deletes a setting, for one host or for all. Returns the path of the file that has it. */
  set(key: string, value: string | undefined, host?: PlannedServer): string {
    const path = host !== undefined || isSecretKey(key) ? extraPath(CONFIG_FILE, host) : CONFIG_FILE;
    for (const other of host === undefined ? [...this.#files.keys()] : [])
      if (basename(other) === CONFIG_FILE && this.#settingsAt(other).has(key))
        this.edit(other, key, undefined);
    this.edit(path, key, value);
    return path;
  }

  has(path: string): boolean {
    return this.#files.has(path);
  }

  put(path: string, text: string): void {
    this.#files.set(path, text);
    this.#changed.add(path);
  }

  /** Replaces or deletes a file of the operator. It may be the only copy of a secret, so it stays as `NAME.~N~`. */
  supersede(path: string, text: string | undefined): void {
    const before = this.#files.get(path);
    if (before !== undefined && !this.#superseded.has(path)) this.#superseded.set(path, before);
    if (text === undefined) this.#files.delete(path);
    else this.put(path, text);
  }

  /** What a file had before {@link supersede}. */
  superseded(path: string): string | undefined {
    return this.#superseded.get(path);
  }

  append(path: string, text: string): void {
    const before = this.#files.get(path);
    this.put(path, before === undefined ? text : `${before.trimEnd()}\n${text}`);
  }

  save(): void {
    const { directory } = this.#plan;
    for (const [path, text] of this.#superseded) {
      let number = 1;
      while (existsSync(join(directory, `${path}.~${number}~`))) number++;
      writeFiles(directory, { [`${path}.~${number}~`]: text });
      if (!this.#files.has(path)) rmSync(join(directory, path), { force: true });
    }
    writeFiles(
      this.#plan.directory,
      Object.fromEntries([...this.#files].filter(([path]) => this.#changed.has(path))),
    );
  }

  /** Sets or deletes a setting in one file. */
  edit(path: string, key: string, value: string | undefined): void {
    const added = value === undefined ? [] : [`${key}=${escapeValue(value)}`];
    const before = Buffer.from(this.#files.get(path) ?? "", "latin1");
    this.put(path, replaceSettings(before, (each) => each === key, added).toString("latin1"));
  }

  #settingsAt(path: string): Map<string, string> {
    const settings = settingsIn(this.#files.get(path), join(this.#plan.directory, path));
    for (const key of settings.keys()) {
      if (isMembershipKey(key) || key.startsWith("member."))
        throw this.#invalid(
          path,
          `cannot have ${key}. Change the members with menagerie init --add and menagerie member`,
        );
      if (path === CONFIG_FILE && isSecretKey(key))
        throw this.#invalid(path, `must hold no secret. Move ${key} to ${extraPath(CONFIG_FILE)}`);
    }
    return settings;
  }

  #invalid(path: string, problem: string): DirectoryError {
    return new DirectoryError(`${join(this.#plan.directory, path)} ${problem}.`);
  }
}

/** Where the operator keeps a file for one host, or for all. */
export function extraPath(name: string, host?: PlannedServer): string {
  return [EXTRA_FILES, ...(host === undefined ? [] : [folderOf(host)]), name].join("/");
}

function layersOf(name: string, host: PlannedServer): string[] {
  return [extraPath(name), extraPath(name, host)];
}
