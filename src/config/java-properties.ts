import { homedir, userInfo } from "node:os";
import { delimiter, sep } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

/** Looks up Java system properties. */
export type Properties = Pick<ReadonlyMap<string, string>, "get">;

/** The properties that a JVM defines by itself, as far as they have a meaning without one. */
const BUILT_IN: ReadonlyMap<string, () => string | undefined> = new Map([
  ["/", () => sep],
  ["file.separator", () => sep],
  ["path.separator", () => delimiter],
  ["user.home", homedir],
  ["user.dir", () => process.cwd()],
  ["user.name", userName],
  // On Linux the JVM ignores TMPDIR.
  [
    "java.io.tmpdir",
    () => (process.platform === "linux" ? "/tmp" : (process.env.TMPDIR ?? process.env.TEMP)),
  ],
  ["java.home", () => process.env.JAVA_HOME],
]);

function userName(): string | undefined {
  try {
    return userInfo().username;
  } catch {
    // A container may run under a user id that has no name.
    return undefined;
  }
}

/** Replaces `${name}` as Java does. An unknown name stays as it is, since it may be part of a password. */
export function expandProperties(value: string, properties: Properties): string {
  return value.replace(
    /\$\{([^{}]+)\}/g,
    (all, name: string) => properties.get(name) ?? BUILT_IN.get(name)?.() ?? all,
  );
}

/**
 * The file that a value of `java.security.auth.login.config` names. Java drops a leading `=`, expands properties, and
 * accepts a URL. Anything but a local `file:` URL is returned as it is, and so reported as a missing file.
 */
export function jaasFilePath(value: string, properties: Properties): string {
  const location = expandProperties(value.replace(/^=/, ""), properties);
  if (!/^file:/i.test(location)) return location;
  try {
    return fileURLToPath(new URL(location, pathToFileURL("./")));
  } catch {
    return location;
  }
}
