import { PoolShare } from "../../base/pool-share.ts";
import type { Disk, DiskFile, DiskReader } from "../../base/ports.ts";
import type { ConnectionAdmission } from "../../transport/admission/connection-admission.ts";

/** The most threads that each kind of work occupies. */
const THREADS = { backups: 1, certificates: 1, history: 2, listings: 1 };

/** A disk for each kind of optional work. However slow their calls are, they leave threads for the transaction log. */
export type OptionalDisks = Readonly<Record<keyof typeof THREADS, Disk>>;

/** During a round of the `admission`, each call waits for the round's end, because its result starts more work. */
export function optionalDisksOf(disk: Disk, admission?: Pick<ConnectionAdmission, "round">): OptionalDisks {
  const entries = Object.entries(THREADS).map(([work, threads]) => {
    const share = new PoolShare(threads);
    const run: PoolShare["run"] = async (call) => {
      const round = admission?.round;
      if (round !== undefined) await new Promise<void>((resolve) => round.atEnd(resolve));
      return share.run(call);
    };
    return [work, limitedDisk(disk, { run })];
  });
  return Object.fromEntries(entries);
}

/** The disk for one kind of optional work. A simulated host has no thread pool, and so no limits. */
export function diskFor(
  ports: { readonly disk: Disk; readonly optionalDisks?: OptionalDisks },
  work: keyof OptionalDisks,
): Disk {
  return ports.optionalDisks?.[work] ?? ports.disk;
}

function limitedDisk(disk: Disk, share: Pick<PoolShare, "run">): Disk {
  const limitedReader = (reader: DiskReader): DiskReader => ({
    size: reader.size,
    read: (into, position) => share.run(() => reader.read(into, position)),
    close: () => share.run(() => reader.close()),
  });
  const limitedFile = (file: DiskFile): DiskFile => ({
    write: (bytes, position) => share.run(() => file.write(bytes, position)),
    sync: () => share.run(() => file.sync()),
    truncate: (size) => share.run(() => file.truncate(size)),
    close: () => share.run(() => file.close()),
  });
  return {
    list: (directory) => share.run(() => disk.list(directory)),
    makeDirectory: (directory) => share.run(() => disk.makeDirectory(directory)),
    size: (path) => share.run(() => disk.size(path)),
    readFile: (path) => share.run(() => disk.readFile(path)),
    openRead: (path) => share.run(() => disk.openRead(path)).then(limitedReader),
    create: (path, mode) => share.run(() => disk.create(path, mode)).then(limitedFile),
    createDurable: (path) => share.run(() => disk.createDurable(path)).then(limitedFile),
    openWrite: (path) => share.run(() => disk.openWrite(path)).then(limitedFile),
    rename: (from, to) => share.run(() => disk.rename(from, to)),
    ...(disk.link && { link: (from, to) => share.run(() => disk.link!(from, to)) }),
    remove: (path) => share.run(() => disk.remove(path)),
    syncDirectory: (directory) => share.run(() => disk.syncDirectory(directory)),
    lock: (directory) => disk.lock(directory),
  };
}
