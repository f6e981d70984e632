import { batches } from "../../base/batches.ts";
import { nameOf, parentOf } from "../../protocol/path.ts";
import { ImportError } from "../export/export-format.ts";
import { tooLargeText } from "../request-limit.ts";
import { type ImportTarget, type ImportWrite, limitsOf } from "./import-target.ts";

const TRIAL_WRITES_MAX = 200;
/** The characters of paths, data and ACLs in one trial. Even as UTF-8 they stay far below the usual request limit. */
const TRIAL_CHARS_MAX = 128 * 1024;
/** A write with more new ancestors than this is tried below a placeholder, so that its trial fits into a request. */
const ANCESTORS_MAX = 32;
const NEW_WRITES_MAX = TRIAL_WRITES_MAX - ANCESTORS_MAX;

/** A write as it is tried, and the path that a message names for it. */
type Tried = { readonly write: ImportWrite; readonly shown: string };

/** `count` of its writes are tried for the first time. The others are their ancestors. */
type Trial = { readonly batch: readonly Tried[]; readonly count: number };

/** A znode that the import creates. `top` is its highest new ancestor, or itself, and has the depth 1. */
interface Created {
  readonly write: ImportWrite;
  readonly parent: Created | undefined;
  readonly top: ImportWrite;
  readonly depth: number;
}

/**
 * Has the server check all writes of an import.
 * @param writes parents before their children
 * @throws {@link ImportError} for the first write that the server would reject
 */
export async function tryWrites(
  target: ImportTarget,
  writes: readonly ImportWrite[],
  signal: AbortSignal,
): Promise<void> {
  const created = new Map<string, Created>();
  for (const write of writes) {
    if (write.version !== undefined) continue;
    const parent = created.get(parentOf(write.path) ?? "");
    created.set(write.path, { write, parent, top: parent?.top ?? write, depth: (parent?.depth ?? 0) + 1 });
  }
  let countMax = NEW_WRITES_MAX;
  for (let at = await countAccepted(target, writes, created, signal); at < writes.length;) {
    signal.throwIfAborted();
    const { batch, count } = nextBatch(writes.slice(at, at + countMax), created);
    try {
      const rejection = await target.trial(batch.map(({ write }) => write));
      if (rejection !== null) throw rejected(batch[rejection.index]!, rejection.code);
      at += count;
    } catch (error) {
      if (error instanceof ImportError || signal.aborted) throw error;
      // A server closes the connection if a request exceeds its jute.maxbuffer, which may be small.
      countMax = count >> 2 || 1;
      if (count === 1)
        throw new ImportError(
          tooLargeText(writes[at]!.path, error) ??
            `${writes[at]!.path} could not be checked; it may be larger than jute.maxbuffer allows: ${(error as Error).message}`,
        );
    }
  }
}

/**
 * Runs trials concurrently for as long as that is possible and they succeed, and resolves with the number of writes
 * that they have covered. A lost connection fails them all, so only single trials can show the cause of a failure.
 */
async function countAccepted(
  target: ImportTarget,
  writes: readonly ImportWrite[],
  created: ReadonlyMap<string, Created>,
  signal: AbortSignal,
): Promise<number> {
  const { count, bytes } = limitsOf(target);
  const limits = {
    count: Math.floor(count / TRIAL_WRITES_MAX),
    bytes,
    bytesOf: ({ batch }: Trial) => batch.reduce((sum, { write }) => sum + charsOf(write), 0),
  };
  let accepted = 0;
  for (const round of batches(trialsOf(writes, created), limits)) {
    if (round.length === 1) break;
    signal.throwIfAborted();
    const results = await Promise.allSettled(
      round.map(({ batch }) => target.trial(batch.map(({ write }) => write))),
    );
    for (const [at, result] of results.entries()) {
      if (result.status === "rejected" || result.value !== null) return accepted;
      accepted += round[at]!.count;
    }
  }
  return accepted;
}

function* trialsOf(writes: readonly ImportWrite[], created: ReadonlyMap<string, Created>): Iterable<Trial> {
  for (let at = 0; at < writes.length;) {
    const trial = nextBatch(writes.slice(at, at + NEW_WRITES_MAX), created);
    yield trial;
    at += trial.count;
  }
}

/** Takes as many writes as fit into a trial, and adds their new ancestors from earlier batches, without data. */
function nextBatch(writes: readonly ImportWrite[], created: ReadonlyMap<string, Created>): Trial {
  const batch = new Map<string, Tried>();
  let count = 0;
  let chars = 0;
  for (const write of writes) {
    const added = withAncestors(write, created).filter((tried) => !batch.has(tried.write.path));
    chars += added.reduce((sum, tried) => sum + charsOf(tried.write), 0);
    if (count > 0 && (chars > TRIAL_CHARS_MAX || batch.size + added.length > TRIAL_WRITES_MAX)) break;
    for (const tried of added) batch.set(tried.write.path, tried);
    count++;
  }
  return { batch: [...batch.values()], count };
}

function withAncestors(write: ImportWrite, created: ReadonlyMap<string, Created>): Tried[] {
  const withoutData = ({ path, acl }: ImportWrite): Tried => ({
    write: { path, data: null, acl },
    shown: path,
  });
  const nearest = created.get(parentOf(write.path) ?? "");
  if (nearest === undefined || nearest.depth <= ANCESTORS_MAX) {
    const tried: Tried[] = [{ write, shown: write.path }];
    for (let at = nearest; at !== undefined; at = at.parent) tried.unshift(withoutData(at.write));
    return tried;
  }
  // Only the parent's ACL decides about a create.
  const parent = withoutData(nearest.write);
  const top = withoutData(nearest.top);
  const standIn = `${top.shown}/${encodeURIComponent(parent.shown.slice(top.shown.length))}`;
  return [
    top,
    { write: { ...parent.write, path: standIn }, shown: parent.shown },
    { write: { ...write, path: `${standIn}/${nameOf(write.path)}` }, shown: write.path },
  ];
}

/** The approximate size of a write. */
export function charsOf({ path, data, dataBase64, acl }: ImportWrite): number {
  return 64 + path.length + ((dataBase64 ?? data)?.length ?? 0) + (acl?.join().length ?? 0);
}

function rejected({ write, shown: path }: Tried, code: string): ImportError {
  const parent = parentOf(path);
  const schemes = [...new Set(write.acl?.map((entry) => entry.split(":")[0]))].join(", ");
  const reasons: Record<string, string> = {
    NOAUTH:
      write.version === undefined
        ? `the ACL of ${parent} does not let you create ${path}. Log in as a user who may, or as the super user`
        : `you may not write ${path}. Log in as a user who may`,
    INVALIDACL: `the server rejects the ACL of ${path} (schemes: ${schemes}). It must have each scheme and accept each id, and "auth" needs a login`,
    NONODE: `${path} needs ${parent}, which is neither in the file nor on the server`,
    NOCHILDRENFOREPHEMERALS: `${path} cannot be created, because ${parent} is ephemeral`,
    QUOTAEXCEEDED: `${path} would exceed a hard quota`,
    APIERROR: `${path} does not fit into the memory of the servers (treeMemoryLimit). Delete something first`,
    UNIMPLEMENTED: `${path} has a TTL, which needs extendedTypesEnabled=true on every server`,
    NODEEXISTS: `another client has just created ${path}. Import again`,
    BADVERSION: `another client has just changed ${path}. Import again`,
  };
  return new ImportError(reasons[code] ?? `the server rejects ${path} with ${code}`, code);
}
