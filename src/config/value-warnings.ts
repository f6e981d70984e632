import { isAbsolute, sep } from "node:path";
import { showHidden } from "./config-error.ts";
import { fullPath } from "./full-path.ts";
import { endsInContinuation } from "./properties.ts";
import type { Setting } from "./settings.ts";

/** A warning about a value that is accepted as written, as in Apache, but is probably not what the operator meant. */
type ValueWarning = string;

/**
 * Whether the value seems to end in a comment. Properties files have no trailing comments, so it is part of the value.
 */
export function hasComment(value: string): boolean {
  return /\s(?:[#!]|\/\/|;\s)/.test(value);
}

/** Returns a warning if the value seems to include a trailing comment. Secret values are not shown. */
export function commentWarning({ key, value }: Setting, isSecret: boolean): ValueWarning | undefined {
  if (!hasComment(value)) return undefined;
  const what = isSecret ? `${key} includes the comment that follows it` : `${key} is "${value}"`;
  return `a comment after a value is part of the value: ${what}. Write the comment on a line of its own`;
}

/**
 * Returns a warning about a suspicious path, such as one with unescaped backslashes, quotes, shell variables, or a
 * Windows drive letter on another system.
 */
export function pathWarning(
  { key, value, written = "" }: Setting,
  isWindows = sep === "\\",
): ValueWarning | undefined {
  if (LOST_BACKSLASH.test(written)) {
    const meant = written.trim().replace(/\\+$/, "").replace(/\\+/g, "/");
    return `a backslash begins an escape in this file: ${key} is "${value}". Write ${meant}`;
  }
  // A trailing backslash is harmless if the next line is empty.
  if (endsInContinuation(written) && written.slice(0, -1).trim() !== value)
    return `a backslash at the end of a line joins the next line to it: ${key} is "${value}"`;
  const what = `${key} is the directory ${fullPath(value)}`;
  if (/^["']/.test(value)) return `quotes are part of a value: ${what}. Leave them out`;
  if (/^~|^\$\{?\w/.test(value)) return `~ and variables are not replaced: ${what}. Write the whole path`;
  if (/^[A-Za-z]:/.test(value) && !isWindows)
    return `${value} is a Windows path: here ${what}. Write a path that begins with /`;
  if (showHidden(value) !== value)
    return `an invisible character is part of the value: ${key} is "${value}". Retype the line`;
  return undefined;
}

/**
 * Matches a backslash that was probably not meant as an escape. `\\`, `\:`, `\=`, `\#`, `\!`, an escaped space and
 * Unicode escapes such as `\u00e9` count as intentional.
 */
const LOST_BACKSLASH = /^(?:[^\\]|\\[\\:=#!\s]|\\u[0-9a-fA-F]{4})*\\(?!u[0-9a-fA-F]{4})[^\\:=#!\s]/;

/** Whether a path depends on the working directory, perhaps by accident. A leading `./` marks this as intended. */
export function isImplicitlyRelative(path: string): boolean {
  return path !== "" && !isAbsolute(path) && !path.startsWith("./");
}

/** Returns a warning for a location that is neither a URL nor clearly a path, such as `s3:bucket`. */
export function locationWarning({ key, value }: Setting): ValueWarning | undefined {
  if (/^\w{2,}:\//.test(value) || !isImplicitlyRelative(value)) return undefined;
  return `${key} is ${fullPath(value)} on this server's own disk. Write an absolute path or s3://bucket/prefix`;
}
