import { withoutUrlPasswords } from "../base/shown-path.ts";

const SECRET_KEY = /pass(?!wordpath|wordfile)|pwd|superdigest|secret|credential|token$/i;

/** A key, its separator, and its value, which a backslash at the end of a line continues. */
const SETTING =
  /^([^\S\r\n]*(?:[#!]+[ \t]*)?)([^\s=:]+)([ \t]*[=: \t][ \t]*)((?:\\\r\n|\\[\s\S]|[^\\\r\n])*)/gm;

/**
 * Replaces passwords and digests in the text of a configuration file by `***`, also in lines that are commented out.
 */
export function hideSecrets(text: string): string {
  return withoutUrlPasswords(text).replace(
    SETTING,
    (line, start: string, key: string, separator: string, value: string) => {
      if (SECRET_KEY.test(key)) return `${start}${key}${separator}***`;
      // A backslash does not continue a comment, so the next line is a setting of its own.
      return /[\r\n]/.test(value) ? line.replace(/[\r\n][\s\S]*/, hideSecrets) : line;
    },
  );
}
