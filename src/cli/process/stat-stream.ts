import { fstatSync, type Stats } from "node:fs";

/** The status of standard input or output. Wine has none for an inherited stream, although the stream works. */
export function statStream(descriptor: 0 | 1): Stats | undefined {
  try {
    return fstatSync(descriptor);
  } catch {
    return undefined;
  }
}
