/** The newest major version of Node.js on which the tests run. */
export const NODE_MAJOR_TESTED = 26;

/**
 * Whether sockets may rely on undocumented behaviour of Node.js, which is faster than plain streams
 * (docs/internals/request-path.md). Runtimes that imitate Node.js lack it, and a newer version may have changed it.
 *
 * @param plainStreams reads `MENAGERIE_PLAIN_STREAMS`, for which Deno would need a permission
 */
export function mayUseInternals(
  versions: Readonly<Record<string, string | undefined>>,
  plainStreams: () => string | undefined,
): boolean {
  if (versions.bun !== undefined || versions.deno !== undefined) return false;
  const value = plainStreams()?.trim().toLowerCase();
  // A misspelt value selects the safe path.
  if (value) return ["false", "0", "no", "off"].includes(value);
  return Number.parseInt(versions.node ?? "", 10) <= NODE_MAJOR_TESTED;
}

export const USES_NODE_INTERNALS: boolean = mayUseInternals(
  process.versions,
  () => process.env.MENAGERIE_PLAIN_STREAMS,
);
