import { sleep } from "../../base/real-time.ts";
import { LiveView } from "../../tools/top/live-view.ts";
import { createSampler } from "../../tools/top/sampler.ts";
import { screenOf, type View } from "../../tools/top/screen.ts";
import type { Output } from "../output.ts";
import type { Variables } from "../script-environment.ts";
import { type AccessOptions, accessEnsemble, reportBadInput } from "../server-access.ts";

/** The time between the two samples of a single screen. */
const RATE_MS = 500;

/** The options of `menagerie top`. */
export interface TopOptions extends AccessOptions {
  readonly interval: number;
  readonly sort: View["order"];
  readonly once?: boolean;
  readonly json?: boolean;
  /** Whether the command line names the servers. The exit code then describes only those. */
  readonly isNamed?: boolean;
}

/** `menagerie top`: resolves with the exit code, which is 1 for a single screen on which no server answers. */
export function top(
  servers: string,
  options: TopOptions,
  variables: Variables,
  output: Output,
): Promise<number> {
  return reportBadInput(output, async () => {
    const { ensemble, client } = await accessEnsemble(servers, options, variables, {
      opensSession: true,
      logsIn: true,
    });
    const takeSample = createSampler(() => ensemble.all(), client);
    if (
      !options.once &&
      !options.json &&
      process.stdin.isTTY &&
      process.stdout.isTTY &&
      variables.TERM !== "dumb"
    ) {
      await new LiveView(options.sort).run(takeSample, options.interval * 1000);
      return 0;
    }
    let sample = await takeSample();
    // A rate needs two samples.
    if (sample.clients.length > 0) sample = await sleep(RATE_MS).then(takeSample);
    const lines = screenOf(sample, { order: options.sort, skipped: 0, rows: Infinity, columns: Infinity });
    output.out(options.json ? `${JSON.stringify(sample)}\n` : lines.map(({ text }) => `${text}\n`).join(""));
    const probed = options.isNamed ? sample.members.slice(0, ensemble.named.length) : sample.members;
    return probed.every(({ role }) => role === "unreachable") ? 1 : 0;
  });
}
