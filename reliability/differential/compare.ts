import { ALLOWANCES, type StreamDifference } from "./allowed.ts";
import type { Deployment } from "./deployment.ts";
import { runStream, type StreamRecording } from "./run-stream.ts";
import type { Stream } from "./stream.ts";
import { transcribe } from "./transcribe.ts";

/** The result of comparing two recordings. */
export interface RecordingComparison {
  /** The first difference that is not allowed. */
  readonly difference?: StreamDifference;
  /** The id of the row for each allowed difference that occurred. */
  readonly allowed: readonly string[];
}

/** The two sides of a comparison. */
export interface Deployments {
  readonly ours: Deployment;
  readonly theirs: Deployment;
}

/** The result of one stream, with Menagerie's recording. */
export interface StreamVerdict extends RecordingComparison {
  readonly recording: StreamRecording;
  /** The differences found in earlier runs on Apache. */
  readonly superseded: readonly StreamDifference[];
}

const APACHE_REPLAYS_MAX = 3;

/** Compares two recordings of one stream, line by line. */
export function compare(ours: StreamRecording, theirs: StreamRecording): RecordingComparison {
  const allowed: string[] = [];
  const expected = transcribe(theirs);
  // Every step ends with a line of its own kind, so a missing or extra line always shows as an unequal pair.
  for (const [step, lines] of transcribe(ours).entries()) {
    for (const [index, line] of lines.entries()) {
      const other = expected[step]?.[index] ?? "nothing";
      if (line === other) continue;
      const difference = { step, action: ours[step]!.action, ours: line, theirs: other };
      const allowance = ALLOWANCES.find((each) => each.explains(difference));
      if (allowance === undefined) return { difference, allowed };
      allowed.push(allowance.row);
    }
  }
  return { allowed };
}

function runOn(name: string, stream: Stream, deployment: Deployment): Promise<StreamRecording> {
  return runStream(stream, deployment).catch((cause) => {
    throw new Error(`${name} did not finish the stream.`, { cause });
  });
}

/**
 * Runs a stream on both sides and compares the results. Apache's threads can race, so Apache is rerun after a
 * difference. Menagerie runs only once, and its recording must match one complete recording of Apache.
 */
export async function evaluate(stream: Stream, { ours, theirs }: Deployments): Promise<StreamVerdict> {
  const [recording, first] = await Promise.all([
    runOn("Menagerie", stream, ours),
    runOn("Apache", stream, theirs),
  ]);
  const superseded: StreamDifference[] = [];
  let comparison = compare(recording, first);
  while (comparison.difference !== undefined && superseded.length < APACHE_REPLAYS_MAX) {
    superseded.push(comparison.difference);
    comparison = compare(recording, await runOn("Apache", stream, theirs));
  }
  return { ...comparison, recording, superseded };
}

/** Prints both sides of a difference. */
export function formatDifference({ step, action, ours, theirs }: StreamDifference): string {
  return `At step ${step} (${action}):\n  Menagerie: ${ours}\n  Apache:    ${theirs}`;
}
