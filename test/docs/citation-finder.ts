/** Pages of docs/internals/protocol whose sections are cited by number. */
export const CITED_PAGES = [
  "client-protocol",
  "quorum-protocol",
  "storage-formats",
  "configuration",
  "operations",
  "command-line",
] as const;

export interface Citation {
  readonly line: number;
  readonly page: string;
  /** Sections (`4.4`), and rows of a section's table or items of its list (`15 #4`, `14 G1`). */
  readonly places: readonly string[];
}

const PAGE = `\\b(${CITED_PAGES.join("|")})`;
const SECTION = "\\d+(?:\\.\\d+)*";
const ROW = "(?:#|[GT])\\d+";
const LIST = `${SECTION}(?: ${ROW})?(?:(?:,| and| to) (?:${SECTION}(?: ${ROW})?|${ROW}))*`;
const CITATION = new RegExp(`${PAGE} (${LIST})`, "g");
/** Other ways to cite a section, which a search for the standard form would miss. */
const MISSPELT = new RegExp(
  `${PAGE}(?:\\.md|,|:| §| sections?| chapters?)+ ?\\d[\\d.]*|${PAGE} ${LIST} ?(?:\\.\\.|–|-|§|step|rule) ?#?\\d+`,
  "g",
);

/** The lines, with each line break and following comment marker replaced by a space, because a citation may wrap. */
function find<Found>(
  source: string,
  pattern: RegExp,
  make: (match: RegExpExecArray, line: number) => Found,
): Found[] {
  const text = source.replace(/\n[ \t]*(?:\*(?!\/)|\/\/)?[ \t]*/g, "\n");
  const ends = [...text.matchAll(/\n/g)].map(({ index }) => index);
  return [...text.replaceAll("\n", " ").matchAll(pattern)].map((match) =>
    make(match, ends.filter((end) => end < match.index).length + 1),
  );
}

export const citationsIn = (source: string): Citation[] =>
  find(source, CITATION, ([, page, places], line) => {
    let section = "";
    return {
      line,
      page: page!,
      places: places!.split(/, | and | to /).map((place) => {
        if (/^\d/.test(place)) section = place.split(" ")[0]!;
        return /^\d/.test(place) ? place : `${section} ${place}`;
      }),
    };
  });

/** Citations that are not in the form `client-protocol 4.6`, with their lines. */
export const misspeltIn = (source: string): string[] =>
  find(source, MISSPELT, ([text], line) => `${line}: ${text}`);

/** Everything in a page that can be cited: its numbered headings, and below them the numbered rows and lines. */
export function placesOf(page: string): Set<string> {
  const places = new Set<string>();
  let section = "";
  for (const line of page.split("\n")) {
    section = /^#+ (\d[\d.]*) /.exec(line)?.[1] ?? section;
    const row = /^(?:\| ([GT]?\d+) \||(\d+)\. )/.exec(line);
    const number = row?.[1] ?? row?.[2];
    if (section !== "") places.add(section);
    if (number !== undefined) places.add(`${section} ${/^\d/.test(number) ? "#" : ""}${number}`);
  }
  return places;
}
