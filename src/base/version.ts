/** Defined by scripts/build.mjs. It is undefined when the sources run without a build. */
declare const MENAGERIE_BUILD: BuildInfo | undefined;

interface BuildInfo {
  /** The package's version. */
  readonly version: string;
  /** Commit of the sources, or "unknown" if they are neither a checkout nor a git archive. */
  readonly revision: string;
  /** The build time as `yyyy-MM-dd HH:mm`, in UTC. */
  readonly builtAt: string;
}

const UNBUILT: BuildInfo = { version: "0.0.0", revision: "source", builtAt: "1970-01-01 00:00" };

const build = typeof MENAGERIE_BUILD === "undefined" ? UNBUILT : MENAGERIE_BUILD;

/** The ZooKeeper release whose behaviour tools and clients may expect (decision 21). */
export const ZOOKEEPER_VERSION = "3.9.4";

/** This package's own version. */
export const MENAGERIE_VERSION: string = build.version;

/** The commit that this package was built from. */
export const COMMIT: string = build.revision;

/** The build time as `yyyy-MM-dd HH:mm UTC`. */
const BUILT_AT = `${build.builtAt} UTC`;

/**
 * The version in Apache's `x.y.z-QUALIFIER` format, such as `3.9.4-menagerie-0.12.0`. Existing parsers accept only
 * letters, digits, dots and hyphens.
 */
export const VERSION = `${ZOOKEEPER_VERSION}-menagerie-${MENAGERIE_VERSION}`;

/**
 * What `srvr`, `stat`, `envi`, `mntr` and the admin commands print: `<version>-<revision>, built on <date>` (operations
 * 1.5).
 */
export const VERSION_TEXT = `${VERSION}-${COMMIT}, built on ${BUILT_AT}`;

/** The line that `zkServer.sh version` prints. */
export const VERSION_LINE = `Apache ZooKeeper, version ${VERSION} ${BUILT_AT}`;
