/** Decides which BEGIN markers of a PEM text start a block. Servers, clients and tools share these rules. */

/** A BEGIN marker that is not commented out. */
export interface BlockStart {
  readonly at: number;
  /** The text before the marker on its line, without the end of a block that it is joined to. */
  readonly lead: string;
  /** Where the block's END marker is. Undefined if the text ends, or another block starts, before it. */
  readonly endAt: number | undefined;
}

const BEGIN = "-----BEGIN";
const MARKERS = /-----BEGIN|-----END [^-\r\n]+-----/g;
const COMMENT_MARK = /(^|\s|-----)(#|;|\/\/)/;

/** The blocks of a text, without those behind `#`, `;` or `//`. */
export function blockStarts(text: string): BlockStart[] {
  const starts: { at: number; lead: string; endAt: number | undefined }[] = [];
  let afterBlock = 0;
  for (const { 0: marker, index: at } of text.matchAll(MARKERS)) {
    const last = starts.at(-1);
    if (marker === BEGIN) {
      // Base64 may contain `//`, so the search for a comment mark leaves out an earlier block on the same line.
      const before = text.slice(afterBlock, at);
      const line = before.slice(Math.max(before.lastIndexOf("\n"), before.lastIndexOf("\r")) + 1);
      const isJoined = afterBlock > 0 && line === before;
      const lead = isJoined ? line.trimStart() : line.replace(/^-----END [^-]+-----/, "");
      if (!COMMENT_MARK.test(line)) starts.push({ at, lead, endAt: undefined });
    } else if (last !== undefined && last.endAt === undefined) {
      last.endAt = at;
      afterBlock = at + marker.length;
    }
  }
  return starts;
}

/** The text with only these BEGIN markers. Every reader ignores the rest of the other blocks as text between blocks. */
export function withOnly(text: string, starts: readonly BlockStart[]): string {
  const kept = new Set(starts.map(({ at }) => at));
  return text.replaceAll(BEGIN, (marker, at: number) => (kept.has(at) ? marker : "(BEGIN)"));
}

/** Whether a block lacks its END line, as while its file is being written. */
export function hasUnfinishedBlock(text: string): boolean {
  return blockStarts(text).some(({ endAt }) => endAt === undefined);
}

/**
 * Says which block Java would use and OpenSSL would skip, if there is one. An operator may have meant to disable it, so
 * neither reading is safe. OpenSSL can use nothing of a text in which every certificate is indented, so that is allowed.
 */
export function ambiguousBlock(text: string): string | undefined {
  const starts = blockStarts(text);
  const startsLine = (at: number | undefined): boolean =>
    at === 0 || /[\n\ufeff]/.test(text[(at ?? 0) - 1] ?? "");
  const certificates = starts.filter(({ at }) =>
    /^-----BEGIN [A-Z\d ]*CERTIFICATE-/.test(text.slice(at, at + 40)),
  );
  const hasRegular = certificates.some(({ at, endAt }) => startsLine(at) && startsLine(endAt));
  const start =
    starts.find(({ lead }) => lead.trim() !== "") ??
    certificates.find(({ lead }) => hasRegular && lead.replaceAll("\ufeff", "") !== "");
  if (start === undefined) return undefined;
  const line = text.slice(0, start.at).split("\n").length;
  const what = start.lead.trim() === "" ? "is indented, unlike another certificate" : "has text before BEGIN";
  return `its line ${line} ${what}. To use that block, begin the line with -----BEGIN. To disable it, put # before its lines`;
}
