// Finds the mutation sites in the production code, samples them by seed, and applies the mutants.
import { createHash } from "node:crypto";
import { parseAst } from "rolldown/parseAst";
import { OPERATORS, type OperatorName, type OperatorSet, type SyntaxNode } from "./operators.ts";

/** One deliberate fault: `original`, from `start` to `end` of `file`, becomes `replacement`. */
export interface Mutant {
  /** Depends on the site's text rather than its line, so that it survives edits elsewhere in the file. */
  readonly id: string;
  readonly operator: OperatorName;
  readonly file: string;
  readonly line: number;
  readonly start: number;
  readonly end: number;
  readonly original: string;
  readonly replacement: string;
  /** The name of the shorthand property that the site is. */
  readonly key?: string | undefined;
}

/** A short hash of `text`. */
export const hashOf = (text: string): string => createHash("sha256").update(text).digest("hex").slice(0, 8);

function walk(
  value: unknown,
  visit: (node: SyntaxNode, ancestors: readonly SyntaxNode[]) => void,
  ancestors: readonly SyntaxNode[] = [],
): void {
  if (typeof value !== "object" || value === null) return;
  if ("type" in value) visit(value as SyntaxNode, ancestors);
  const above = "type" in value ? [value as SyntaxNode, ...ancestors] : ancestors;
  for (const child of Object.values(value)) walk(child, visit, above);
}

/** Every mutant that the operators can generate from `source`. */
export function findMutants(file: string, source: string, operators: OperatorSet): Mutant[] {
  const mutants: Mutant[] = [];
  const textOf = (node: SyntaxNode): string => source.slice(node.start, node.end);
  walk(parseAst(source, { lang: "ts" }), (node, ancestors) => {
    for (const operator of Object.keys(operators) as OperatorName[]) {
      const edit = operators[operator]!.edit(node, textOf, ancestors);
      if (edit === undefined) continue;
      const { start, end } = edit.node;
      const original = textOf(edit.node);
      const duplicates = mutants.filter(
        (other) => other.operator === operator && other.original === original,
      );
      const id = hashOf([file, operator, original, duplicates.length].join("\n"));
      const line = source.slice(0, start).split("\n").length;
      const { replacement, key } = edit;
      mutants.push({ id, operator, file, line, start, end, original, replacement, key });
    }
  });
  return mutants;
}

/** Samples `count` mutants. Each operator gets its share, as far as it has sites. */
export function drawMutants(all: readonly Mutant[], seed: number, count: number): Mutant[] {
  const shuffled = all
    .map((mutant) => ({ mutant, rank: Number.parseInt(hashOf(`${seed} ${mutant.id}`), 16) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ mutant }) => mutant);
  const drawn: Mutant[] = [];
  for (const [operator, { share }] of Object.entries(OPERATORS)) {
    const own = shuffled.filter((mutant) => mutant.operator === operator);
    drawn.push(...own.slice(0, Math.min(count - drawn.length, Math.round(count * share))));
  }
  return drawn;
}

/**
 * Returns the code to insert before and after a site. A removed check reads its switch only when the mutant would
 * change the result, so the many tests that merely pass the check do not count as covering it.
 */
function switchAround(replacement: string, isOn: string): [string, string] {
  if (replacement === "false") return ["((", `) && !${isOn})`];
  if (replacement === "true") return ["((", `) || ${isOn})`];
  return [`(${isOn} ? ${replacement} : (`, "))"];
}

/**
 * Puts each mutant of `file` behind a switch, so that one process can try them all without reloading the code. A switch
 * is named by the mutant's index in `all`, which is cheap in hot loops. Sites may be nested.
 */
export function plantMutants(file: string, source: string, all: readonly Mutant[]): string {
  const insertions = all.flatMap((mutant, index) => {
    if (mutant.file !== file) return [];
    const { start, end, replacement, key } = mutant;
    const [before, after] = switchAround(replacement, `globalThis.isMutantOn?.(${index})`);
    return [
      { at: start, order: -index, text: key === undefined ? before : `${key}: ${before}` },
      { at: end, order: index, text: after },
    ];
  });
  let planted = source;
  // Going backwards keeps the offsets valid. An outer site has the lower index, and must end up outside.
  for (const { at, text } of insertions.sort((a, b) => b.at - a.at || a.order - b.order))
    planted = planted.slice(0, at) + text + planted.slice(at);
  return planted;
}
