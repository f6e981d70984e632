import { existsSync, readdirSync, readFileSync } from "node:fs";
import { createRequire, Module } from "node:module";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { ownFile } from "../../base/own-file.ts";

/** Node.js has no public call that evaluates a module from text. Every transpiler's hook uses this one. */
type CompilingModule = Module & { _compile(code: string, file: string): void };

/**
 * Reads the package's remaining code into memory, from where it is still compiled on demand. A process that runs for
 * long would otherwise load parts of a release that was installed after its start. This changes `require` for the whole
 * process, so only our own programs may call it.
 */
export function pinCode(): void {
  const dist = join(dirname(fileURLToPath(ownFile())), "..");
  const directories = [join(dist, "lib"), join(dist, "vendor")];
  // The single executable has no such files.
  if (!directories.every(existsSync)) return;
  const { cache } = createRequire(ownFile());
  const sources = new Map<string, Buffer | undefined>();
  for (const directory of directories)
    for (const name of readdirSync(directory)) {
      const file = join(directory, name);
      if (name.endsWith(".cjs")) sources.set(file, file in cache ? undefined : readFileSync(file));
    }
  const fromDisk = Module.prototype.require;
  Module.prototype.require = function (this: Module, id: string): unknown {
    const file = id.startsWith(".") ? resolve(this.path, id) : "";
    if (!sources.has(file)) return fromDisk.call(this, id);
    if (cache[file] !== undefined) return cache[file].exports;
    const loaded = Object.assign(new Module(file, this), {
      filename: file,
      paths: this.paths,
    }) as CompilingModule;
    cache[file] = loaded;
    try {
      loaded._compile(String(sources.get(file)), file);
    } catch (error) {
      delete cache[file];
      throw error;
    }
    loaded.loaded = true;
    sources.set(file, undefined);
    return loaded.exports;
  } as NodeJS.Require;
}
