// Durable replacement of files outside a server's data directory, which goes through the `Disk` port instead.
// The steps are generators of node:fs calls, so that blocking and asynchronous callers share them.
import fs from "node:fs";
import { dirname } from "node:path";
import { promisify } from "node:util";

export interface Permissions extends Pick<fs.Stats, "uid" | "gid" | "mode"> {
  /** Gives an open file the POSIX ACL that belongs to the mode. */
  readonly copyAcl?: ((descriptor: number) => void) | undefined;
}

export interface NewFileOptions {
  /** The mode, before the umask or a default ACL. By default, only the owner has access. */
  readonly mode?: number;
  /** The permissions to copy instead, usually those of the replaced file. */
  readonly like?: Permissions | undefined;
  /** Fails if the owner of `like` cannot be kept. */
  readonly requiresOwner?: boolean;
}

export interface ReplaceOptions extends NewFileOptions {
  /** The path of the temporary file, which must not exist. By default it is unique. */
  readonly temporary?: string;
}

type Content = string | Uint8Array;
type CallName = "open" | "fchown" | "writeFile" | "fdatasync" | "fsync" | "close" | "rename" | "rm";
/** The only result that a step uses is the descriptor from `open`. */
type Steps = Generator<readonly [CallName, ...unknown[]], void, number>;

const OWNER_ONLY = 0o600;

/**
 * Error codes that mean fsync on a directory is unsupported, rather than that it failed. They come from Windows (EPERM,
 * or EISDIR on opening), CIFS, and some FUSE and 9p mounts.
 */
export const NO_DIRECTORY_SYNC: ReadonlySet<string> = new Set([
  "EINVAL",
  "EPERM",
  "ENOTSUP",
  "EOPNOTSUPP",
  "ENOSYS",
  "EBADF",
  "EISDIR",
]);

/** Creates or replaces a file. Readers see the whole old or the whole new content, also after a power failure. */
export function replaceFile(path: string, content: Content, options: ReplaceOptions = {}): Promise<void> {
  return run(replace(path, content, options));
}

/** The blocking form of {@link replaceFile}. */
export function replaceFileSync(path: string, content: Content, options: ReplaceOptions = {}): void {
  runSync(replace(path, content, options));
}

/** The first step of {@link replaceFile}, for a caller that renames several files once all are written. */
export function stageFile(temporary: string, content: Content, options: NewFileOptions): Promise<void> {
  return run(stage(temporary, content, options));
}

/** The last step of {@link replaceFile}. It makes renames and deletions durable where the file system can. */
export function flushFolder(path: string): Promise<void> {
  return run(flush(path));
}

/** Gives an open file the mode of the file that it replaces, and as much of its ownership as this user may. */
export function copyPermissions(descriptor: number, { uid, gid, mode, copyAcl }: Permissions): void {
  const own = fs.fstatSync(descriptor);
  if (own.uid === uid && own.gid === gid && own.mode === mode) return;
  const hasGroup = own.gid === gid || succeeds(() => fs.fchownSync(descriptor, -1, gid));
  // The group bits are the mask of an ACL, so it grants nothing without them.
  if (hasGroup && (mode & 0o070) !== 0) copyAcl?.(descriptor);
  // Another group must not gain the rights of the old one.
  const allowed = hasGroup ? 0o777 : 0o707 | ((mode & 0o007) << 3);
  succeeds(() => fs.fchmodSync(descriptor, mode & allowed));
  succeeds(() => fs.fchownSync(descriptor, uid, -1));
}

/** Only root can give a file away, and some file systems have no permissions. */
function succeeds(change: () => void): boolean {
  try {
    change();
    return true;
  } catch {
    return false;
  }
}

function* replace(path: string, content: Content, options: ReplaceOptions): Steps {
  const { temporary = `${path}.${crypto.randomUUID()}.tmp` } = options;
  yield* stage(temporary, content, options);
  try {
    yield ["rename", temporary, path];
  } catch (error) {
    yield ["rm", temporary, { force: true }];
    throw error;
  }
  yield* flush(dirname(path));
}

function* stage(
  path: string,
  content: Content,
  { mode = OWNER_ONLY, like, requiresOwner }: NewFileOptions,
): Steps {
  const descriptor = yield ["open", path, "wx", like === undefined ? mode : OWNER_ONLY];
  try {
    try {
      if (like !== undefined) copyPermissions(descriptor, like);
      if (like !== undefined && requiresOwner && fs.fstatSync(descriptor).uid !== like.uid)
        yield ["fchown", descriptor, like.uid, like.gid];
      yield ["writeFile", descriptor, content];
      yield ["fdatasync", descriptor];
    } finally {
      yield ["close", descriptor];
    }
  } catch (error) {
    yield ["rm", path, { force: true }];
    throw error;
  }
}

function* flush(folder: string): Steps {
  try {
    const descriptor = yield ["open", folder, "r"];
    try {
      yield ["fsync", descriptor];
    } finally {
      yield ["close", descriptor];
    }
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    // A folder may be writable without being readable.
    if (code !== "EACCES" && !NO_DIRECTORY_SYNC.has(code)) throw error;
  }
}

async function run(steps: Steps): Promise<void> {
  for (let step = steps.next(); !step.done;) {
    const [name, ...args] = step.value;
    step = await (promisify(fs[name]) as (...args: unknown[]) => Promise<number>)(...args).then(
      (result) => steps.next(result),
      (error) => steps.throw(error),
    );
  }
}

function runSync(steps: Steps): void {
  for (let step = steps.next(); !step.done;) {
    const [name, ...args] = step.value;
    try {
      step = steps.next(Reflect.apply(fs[`${name}Sync`], undefined, args));
    } catch (error) {
      // A generator that has thrown the error itself throws it again.
      step = steps.throw(error);
    }
  }
}
