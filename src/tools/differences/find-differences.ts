import { ConfigError } from "../../config/config-error.ts";
import type { Difference, DifferenceEvidence } from "./difference.ts";
import { readSetup, type SetupSources } from "./read-setup.ts";
import type { Setup } from "./setup.ts";
import { DIFFERENCES } from "./table.ts";

/** A difference that affects a set-up. */
export interface FoundDifference extends DifferenceEvidence {
  readonly id: string;
}

/** The differences that affect a set-up, and what could not be examined. */
export interface DifferenceReport {
  readonly found: readonly FoundDifference[];
  readonly gaps: readonly string[];
}

/** Follows a list of differences that would break a set-up. */
export const ACCEPT_ADVICE = "If you can do without a feature, pass the name in its brackets to --accept.";

const ROWS = Object.values(DIFFERENCES).flat();

/** The names of all detectors. */
export const DIFFERENCE_IDS: readonly string[] = [...new Set(ROWS.map(({ check }) => check.id))];

/**
 * Runs the detector of every row.
 * @param accepted the ids whose loss the operator accepts. They become notes, unless the server would not start.
 */
export function findDifferences(setup: Setup, accepted: readonly string[] = []): FoundDifference[] {
  return ROWS.flatMap((row) => {
    const { id } = row.check;
    return row.check.find(setup).map(({ impact, text }) => ({
      id,
      impact: impact === "breaks" && accepted.includes(id) ? "note" : impact,
      text: `${impact === "note" ? `${text}. ${rowText(row)}` : text} [${id}]`,
    }));
  });
}

/** The differences that a trial start in the same environment does not report itself. */
export async function differencesBeyondStart(
  file: string,
  sources: Required<SetupSources>,
  accepted: readonly string[] = [],
): Promise<DifferenceReport> {
  try {
    const found = findDifferences(await readSetup(file, sources), accepted);
    return { found: found.filter(({ impact }) => impact !== "refused"), gaps: sources.environment.gaps };
  } catch (error) {
    // The trial start reports a zoo.cfg that cannot be read.
    if (error instanceof ConfigError) return { found: [], gaps: [] };
    throw error;
  }
}

/** The message for an `--accept` with an unknown name, or undefined. */
export function acceptError(accepted: readonly string[]): string | undefined {
  const unknown = accepted.find((id) => !DIFFERENCE_IDS.includes(id));
  if (unknown === undefined) return undefined;
  return `--accept: there is no difference "${unknown}". Use the name in brackets at the end of its message.`;
}

function rowText(row: Difference): string {
  const text = `This differs: ${row.case}. Apache: ${row.apache}. Menagerie: ${row.menagerie}.`;
  return text.replace(/\[([^\]]+)\]\([^)]+\)/g, "$1").replaceAll("`", "");
}
