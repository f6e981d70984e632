// Judges what `undo PATH` has made of a scenario.
import type { runMenagerie } from "../../cli/run-menagerie.ts";
import { type Losses, Scenario, type Tree } from "./scenario.ts";

/** What an attempt has done. `refused` means a failure that has changed nothing. */
export interface Attempt {
  readonly verdict: "right" | "refused" | "wrong";
  readonly faults: readonly string[];
  readonly out: string;
  readonly err: string;
}

export interface Round {
  readonly scenario: Scenario;
  readonly losses: Losses;
  /** Runs `undo PATH` with these flags, and judges the tree. */
  attempt(flags: readonly string[], prompt?: (query: string) => Promise<string>): Promise<Attempt>;
}

/**
 * Plays a seed, and calls `undo` once, or twice if the story repeats an undo that was right. It has no rounds if the
 * mistake has lost nothing.
 */
export async function playRounds(
  seed: number,
  run: typeof runMenagerie,
  undo: (round: Round) => Promise<Attempt>,
): Promise<Attempt[]> {
  await using scenario = new Scenario(seed);
  const { asked, isPartial, isRepeated, ticksBetween } = scenario.story;
  const roundOf = (losses: Losses): Round => ({
    scenario,
    losses,
    async attempt(flags, prompt) {
      const before = await scenario.tree();
      const args = ["undo", asked, ...flags, ...(isPartial ? ["--partial"] : [])];
      const { code, out, err } = await run([...args, "--server", scenario.server.connectString], {
        prompt: async () => prompt,
      });
      const after = await scenario.tree();
      const faults = faultsOf(code === 0 ? losses : new Map(), before, after, args.includes("--partial"));
      return {
        verdict: faults.length > 0 ? "wrong" : code === 0 ? "right" : "refused",
        faults,
        out,
        err,
      };
    },
  });
  const losses = await scenario.play();
  if ([...losses.values()].every(({ isOptional }) => isOptional)) return [];
  const first = await undo(roundOf(losses));
  if (!isRepeated || first.verdict !== "right") return [first];
  // What has returned must not return again. A job whose name was taken still may.
  const repaired = await scenario.tree();
  const rest = [...losses].filter(([path, { values }]) => !values.includes(repaired.get(path)));
  await scenario.goOn(ticksBetween);
  return [
    first,
    await undo(roundOf(new Map(rest.map(([path, loss]) => [path, { ...loss, isOptional: true }])))),
  ];
}

/** A name that a newer znode has taken may stay taken only with --partial. */
function faultsOf(losses: Losses, before: Tree, after: Tree, isPartial: boolean): string[] {
  const faults: string[] = [];
  for (const [path, value] of before) if (after.get(path) !== value) faults.push(`damaged ${path}`);
  for (const [path, value] of after)
    if (!before.has(path) && !losses.get(path)?.values.includes(value)) faults.push(`revived ${path}`);
  for (const [path, { values, isOptional }] of losses)
    if (!isOptional && !values.includes(after.get(path)) && !(isPartial && before.has(path)))
      faults.push(`missing ${path}`);
  return faults;
}

/** Whether the faults fall under the limits in docs/reference/history.md, because another story has the same log. */
export function isWithinLimits({ scenario }: Round, faults: readonly string[]): boolean {
  // One session made a deliberate deletion and the mistake within seconds, like a recursive delete in several steps.
  if (scenario.story.isOneShell && scenario.justBefore.some((path) => faults.includes(`revived ${path}`)))
    return !faults.some((fault) => fault.startsWith("damaged"));
  return faults.length === 0;
}
