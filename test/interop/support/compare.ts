import type { ServerKind } from "../../support/servers/server-process.ts";
import type { TranscriptStep } from "../../support/wire/transcript.ts";

/**
 * One expected difference between two servers: a deliberate one of ours, or one between Apache's versions where we
 * follow the newer. Observations are compared literally, and an entry must occur in every scenario that it names, so an
 * outdated entry fails.
 */
export interface Divergence {
  readonly peer: ServerKind;
  readonly reason: string;
  readonly scenario: string | RegExp;
  readonly step: string | RegExp;
  readonly ours: string;
  readonly theirs: string;
}

/** A difference that affects all scenarios. `rewrite` converts our output into that peer's. */
export interface GeneralDivergence {
  readonly id: string;
  readonly peer: ServerKind;
  readonly reason: string;
  rewrite(seen: string): string;
}

/** An unexpected difference between two transcripts. */
export interface Mismatch {
  readonly what: "seen otherwise" | "no answer" | "other steps" | "agreed divergence was not met";
  readonly step: string;
  readonly ours: string;
  readonly theirs: string;
}

function matches(pattern: string | RegExp, text: string): boolean {
  return typeof pattern === "string" ? pattern === text : pattern.test(text);
}

/** Compares a peer's transcript of a scenario with ours, allowing the listed divergences. */
export class Comparison {
  readonly mismatches: Mismatch[] = [];
  /** The ids of the general divergences that occurred. */
  readonly met: Set<string> = new Set<string>();
  readonly #expected: Set<Divergence>;
  readonly #unused: Set<Divergence>;
  readonly #rules: readonly GeneralDivergence[];

  constructor(
    scenario: string,
    peer: ServerKind,
    divergences: readonly Divergence[],
    general: readonly GeneralDivergence[],
  ) {
    this.#expected = new Set(divergences.filter((d) => d.peer === peer && matches(d.scenario, scenario)));
    this.#unused = new Set(this.#expected);
    this.#rules = general.filter((rule) => rule.peer === peer);
  }

  run(ours: readonly TranscriptStep[], theirs: readonly TranscriptStep[]): this {
    for (let i = 0; i < Math.max(ours.length, theirs.length); i++) {
      const mine = ours[i]?.step ?? "(none)";
      const other = theirs[i]?.step ?? "(none)";
      if (mine !== other) {
        this.mismatches.push({ what: "other steps", step: `step ${i + 1}`, ours: mine, theirs: other });
        break;
      }
      this.#compareStep(mine, ours[i]!.seen, theirs[i]!.seen);
    }
    for (const { step, ours: mine, theirs: other } of this.#unused) {
      this.mismatches.push({
        what: "agreed divergence was not met",
        step: String(step),
        ours: mine,
        theirs: other,
      });
    }
    return this;
  }

  #compareStep(step: string, ours: string, theirs: string): void {
    if (ours.includes("silence")) this.mismatches.push({ what: "no answer", step, ours, theirs });
    if (ours === theirs || this.#isGeneral(ours, theirs)) return;
    for (const entry of this.#expected) {
      if (matches(entry.step, step) && entry.ours === ours && entry.theirs === theirs) {
        this.#unused.delete(entry);
        return;
      }
    }
    this.mismatches.push({ what: "seen otherwise", step, ours, theirs });
  }

  #isGeneral(ours: string, theirs: string): boolean {
    let rewritten = ours;
    const met: string[] = [];
    for (const rule of this.#rules) {
      const next = rule.rewrite(rewritten);
      if (next !== rewritten) met.push(rule.id);
      rewritten = next;
    }
    if (rewritten !== theirs) return false;
    for (const id of met) this.met.add(id);
    return true;
  }
}

/** Formats a mismatch for the report of a failed test. */
export function explain(peer: ServerKind, mismatch: Mismatch): string {
  const { what, step, ours, theirs } = mismatch;
  return `${peer}, ${what}: ${step}\n    ours:   ${ours}\n    theirs: ${theirs}`;
}
