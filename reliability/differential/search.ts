import type { StreamDifference } from "./allowed.ts";
import { type Deployments, evaluate, formatDifference } from "./compare.ts";
import { generateStream } from "./generate.ts";
import { shrink } from "./shrink.ts";
import { formatStream, type Stream } from "./stream.ts";
import { StreamStats } from "./stream-stats.ts";

/** A setting that makes only Menagerie behave differently, to show that the check can fail. */
export const PLANTED_SETTING = { skipACL: "yes" } as const;

/** A difference and the shortest stream found that shows it. */
export interface ShrunkDifference {
  readonly stream: Stream;
  readonly difference: StreamDifference;
}

const PROGRESS_EVERY_STREAMS = 50;

async function shrinkFinding(first: ShrunkDifference, deployments: Deployments): Promise<ShrunkDifference> {
  let shortest = first;
  const fails = async (stream: Stream): Promise<boolean> => {
    const { difference } = await evaluate(stream, deployments);
    if (difference !== undefined) shortest = { stream, difference };
    return difference !== undefined;
  };
  const prefix = first.stream.slice(0, first.difference.step);
  if (await fails(prefix)) await shrink(prefix, fails);
  return shortest;
}

/** Compares the streams of consecutive seeds until enough requests have matched or one stream differs. */
export async function search(
  deployments: Deployments,
  options: { readonly seed: number; readonly requests: number },
  log: (text: string) => void,
): Promise<{ stats: StreamStats; finding?: ShrunkDifference }> {
  const stats = new StreamStats();
  for (let seed = options.seed; stats.requests < options.requests; seed++) {
    const stream = generateStream(seed, deployments.ours.ports.length);
    const verdict = await evaluate(stream, deployments).catch((cause) => {
      throw new Error(`Seed ${seed} failed.`, { cause });
    });
    const { difference, superseded } = verdict;
    if (difference !== undefined) {
      log(`Seed ${seed} differs. ${formatDifference(difference)}`);
      const finding = await shrinkFinding({ stream, difference }, deployments);
      log(`The shortest stream:\n${formatStream(finding.stream)}\n${formatDifference(finding.difference)}`);
      return { stats, finding };
    }
    for (const each of superseded)
      log(`Seed ${seed} matched only when it was rerun on Apache. ${formatDifference(each)}`);
    stats.add(stream, verdict);
    if (seed % PROGRESS_EVERY_STREAMS === 0)
      log(`${stats.requests} requests have matched, up to seed ${seed}.`);
  }
  return { stats };
}
