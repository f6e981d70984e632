import { Buffer } from "node:buffer";

const withEnds = (text: string, end: string): string => text.replaceAll("\n", end);

/** The ways in which editors and shells save the same text. */
export const SAVED: Readonly<Record<string, (text: string) => Buffer>> = {
  "UTF-8": (text) => Buffer.from(text),
  "UTF-8 with a byte order mark": (text) => Buffer.from(`\ufeff${text}`),
  "a byte order mark and line ends of Windows": (text) => Buffer.from(`\ufeff${withEnds(text, "\r\n")}`),
  "line ends of Windows": (text) => Buffer.from(withEnds(text, "\r\n")),
  "carriage returns": (text) => Buffer.from(withEnds(text, "\r")),
  "no last line end": (text) => Buffer.from(text.trimEnd()),
  "blank lines and blanks at line ends": (text) => Buffer.from(`\n  \n${withEnds(text, " \t\n\n")} \n\n`),
};

/** The ways that are refused. */
export const UTF16: Readonly<Record<string, (text: string) => Buffer>> = {
  "UTF-16 (PowerShell)": (text) => Buffer.from(`\ufeff${withEnds(text, "\r\n")}`, "utf16le"),
  "UTF-16 without a mark": (text) => Buffer.from(text, "utf16le"),
  "UTF-16, big end first": (text) => Buffer.from(text, "utf16le").swap16(),
};

/** A comment line in GBK, which is not valid UTF-8. */
export const GBK_COMMENT = Buffer.from("# \xb1\xb1\xbe\xa9\x81\x40\n", "latin1");
