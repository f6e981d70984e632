import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import type { KubeObject } from "./control-plane.ts";

const ASSIGNED_ID = 1_000_680_000;

/** The objects of the namespace that pods refer to. */
export interface PodSources {
  readonly secrets: readonly KubeObject[];
  readonly configmaps: readonly KubeObject[];
  readonly claims: readonly KubeObject[];
}

/** @throws Error if the object does not exist, which keeps a pod pending */
function named(objects: readonly KubeObject[], name: string): KubeObject {
  const found = objects.find(({ metadata }) => metadata.name === name);
  if (found === undefined) throw new Error(`${name} does not exist`);
  return found;
}

/** @throws Error if the key does not exist, which keeps a pod pending */
function entryOf(entries: Record<string, string>, key: string): string {
  if (entries[key] === undefined) throw new Error(`the key ${key} does not exist`);
  return entries[key];
}

/** The user and the group of a pod. If it names none, it gets ones like those that OpenShift assigns. */
export function identityOf({ spec: { securityContext } }: KubeObject): { user: number; group: number } {
  return { user: securityContext.runAsUser ?? ASSIGNED_ID, group: securityContext.fsGroup ?? ASSIGNED_ID };
}

/** The decoded entries of a Secret. */
export function secretData({ data = {} }: KubeObject): Record<string, string> {
  return Object.fromEntries(Object.keys(data).map((key) => [key, String(Buffer.from(data[key], "base64"))]));
}

/** A container's variables, with their references resolved. */
export function environmentOf(
  pod: KubeObject,
  container: KubeObject,
  sources: PodSources,
): Record<string, string> {
  const env: Record<string, string> = {};
  for (const { secretRef } of container.envFrom ?? [])
    Object.assign(env, secretData(named(sources.secrets, secretRef.name)));
  for (const { name, value = "", valueFrom } of container.env ?? []) {
    const { fieldRef, configMapKeyRef: entry } = valueFrom ?? {};
    if (valueFrom === undefined)
      env[name] = value.replace(/\$\((\w+)\)/g, (whole: string, other: string) => env[other] ?? whole);
    else if (fieldRef?.fieldPath === "metadata.name") env[name] = pod.metadata.name;
    else if (entry !== undefined) env[name] = entryOf(named(sources.configmaps, entry.name).data, entry.key);
    else throw new Error(`the stand-in cannot resolve ${name}`);
  }
  return env;
}

/** The volumes of one pod, as directories. A claim's directory is named after its uid, so a new claim is empty. */
export class PodVolumes {
  readonly #pod: KubeObject;
  readonly #directory: string;
  readonly #account: Record<string, string>;
  readonly #paths = new Map<string, string>();
  readonly #versions = new Map<string, string>();

  /** @param account the files of the pod's service account */
  constructor(pod: KubeObject, directory: string, account: Record<string, string>) {
    this.#account = account;
    this.#pod = pod;
    this.#directory = directory;
  }

  pathOf(name: string): string {
    return this.#paths.get(name)!;
  }

  /** Creates missing volumes, and updates those of Secrets and ConfigMaps. */
  update(sources: PodSources): void {
    for (const volume of this.#pod.spec.volumes ?? []) {
      const { name, secret, configMap, emptyDir, projected, persistentVolumeClaim } = volume;
      if (!this.#paths.has(name)) {
        if (!(secret || configMap || emptyDir || projected || persistentVolumeClaim))
          throw new Error(`the stand-in cannot mount ${name}`);
        const claim =
          persistentVolumeClaim && named(sources.claims, persistentVolumeClaim.claimName).metadata;
        if (claim?.deletionTimestamp) throw new Error(`${claim.name} is being deleted`);
        const path = join(this.#directory, claim?.uid ?? `${this.#pod.metadata.uid}-${name}`);
        mkdirSync(path, { recursive: true });
        this.#grant(path, 0o2775);
        this.#paths.set(name, path);
      }
      if (secret) {
        const all = secretData(named(sources.secrets, secret.secretName));
        const chosen = secret.items?.map(({ key, path }: KubeObject) => [path, entryOf(all, key)]);
        this.#project(name, chosen ? Object.fromEntries(chosen) : all, secret.defaultMode);
      }
      if (projected) this.#project(name, this.#account, projected.defaultMode);
      if (configMap)
        this.#project(name, named(sources.configmaps, configMap.name).data, configMap.defaultMode);
    }
  }

  /** Like the kubelet, it switches all files at once by replacing the link `..data`. */
  #project(name: string, files: Record<string, string>, mode: number): void {
    const version = JSON.stringify(files);
    if (this.#versions.get(name) === version) return;
    this.#versions.set(name, version);
    const path = this.pathOf(name);
    const contents = mkdtempSync(join(path, "..version-"));
    const link = (target: string, file: string): void => {
      symlinkSync(target, join(path, "..new"));
      renameSync(join(path, "..new"), join(path, file));
    };
    this.#grant(contents, 0o755);
    for (const [file, text] of Object.entries(files)) {
      writeFileSync(join(contents, file), text);
      this.#grant(join(contents, file), mode);
    }
    link(basename(contents), "..data");
    for (const file of Object.keys(files)) link(`..data/${file}`, file);
  }

  #grant(path: string, mode: number): void {
    chownSync(path, 0, identityOf(this.#pod).group);
    chmodSync(path, mode);
  }
}
