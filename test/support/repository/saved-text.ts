import { Buffer } from "node:buffer";

const withEnds = (text: string, end: string): string => text.replaceAll("\n", end);

/** The ways in which editors and shells save the same text. Letters must be those of ISO-8859-1. */
export const SAVED: Readonly<Record<string, (text: string) => Buffer>> = {
  "UTF-8": (text) => Buffer.from(text),
  "UTF-8 with a byte order mark": (text) => Buffer.from(`\ufeff${text}`),
  "UTF-16 (PowerShell)": (text) => Buffer.from(`\ufeff${withEnds(text, "\r\n")}`, "utf16le"),
  "UTF-16, big end first": (text) => Buffer.from(`\ufeff${text}`, "utf16le").swap16(),
  "ISO-8859-1": (text) => Buffer.from(text, "latin1"),
  "line ends of Windows": (text) => Buffer.from(withEnds(text, "\r\n")),
  "carriage returns": (text) => Buffer.from(withEnds(text, "\r")),
  "no last line end": (text) => Buffer.from(text.trimEnd()),
  "blank lines and blanks at line ends": (text) => Buffer.from(`\n  \n${withEnds(text, " \t\n\n")} \n\n`),
};
