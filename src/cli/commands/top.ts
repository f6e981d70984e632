import { LiveView } from "../../tools/top/live-view.ts";
import { createSampler } from "../../tools/top/sampler.ts";
import { screenOf, type View } from "../../tools/top/screen.ts";
import type { Output } from "../output.ts";
import type { Variables } from "../script-environment.ts";
import { type AccessOptions, accessServers, tellBadInput } from "../server-access.ts";

/** The options of `menagerie top`. */
export interface TopOptions extends AccessOptions {
  readonly interval: number;
  readonly sort: View["order"];
  readonly once?: boolean;
}

/** `menagerie top`: resolves with the exit code, which is 1 for a single screen on which no server answers. */
export function top(
  servers: string,
  options: TopOptions,
  variables: Variables,
  output: Output,
): Promise<number> {
  return tellBadInput(output, async () => {
    const takeSample = createSampler(accessServers(servers, options, variables).members);
    if (!options.once && process.stdin.isTTY && process.stdout.isTTY && variables.TERM !== "dumb") {
      await new LiveView(options.sort).run(takeSample, options.interval * 1000);
      return 0;
    }
    const sample = await takeSample();
    const lines = screenOf(sample, { order: options.sort, skipped: 0, rows: Infinity, columns: Infinity });
    output.out(lines.map(({ text }) => `${text}\n`).join(""));
    return sample.members.every(({ role }) => role === "unreachable") ? 1 : 0;
  });
}
