import { type Disk, DiskError, type DiskFile } from "../../../src/base/ports.ts";
import { MemoryDisk } from "../../../src/testing/memory-disk.ts";

/**
 * A disk in memory that reports by how much each write extends a file. Overwritten bytes do not count, because a server
 * that starts writes the end of its log again, whose length is a matter of chance.
 */
export class CountingDisk extends MemoryDisk {
  readonly #grown: (path: string, bytes: number) => void;

  constructor(grown: (path: string, bytes: number) => void) {
    super();
    this.#grown = grown;
  }

  override async create(path: string): Promise<DiskFile> {
    return this.#counting(path, await super.create(path), 0);
  }

  override async openWrite(path: string): Promise<DiskFile> {
    return this.#counting(path, await super.openWrite(path), (await this.size(path))!);
  }

  #counting(path: string, file: DiskFile, size: number): DiskFile {
    return {
      ...file,
      write: (bytes, position) => {
        const growth = Math.max(0, position + bytes.length - size);
        size += growth;
        this.#grown(path, growth);
        return file.write(bytes, position);
      },
    };
  }
}

/** Returns a view of `disk` for a build, which recognises only errors of its own class. */
export function withErrorsOf(BuildsError: typeof DiskError, disk: Disk): Disk {
  const translate = (error: unknown): never => {
    if (!(error instanceof DiskError)) throw error;
    throw new BuildsError(error.code, error.operation, error.path, error.message);
  };
  return new Proxy(disk, {
    get(_, name) {
      const method = Reflect.get(disk, name);
      return method && ((...args: unknown[]) => method.apply(disk, args).catch(translate));
    },
  });
}
