import { sleep } from "../../../base/real-time.ts";
import { oneLineJson } from "../../../base/text.ts";
import { isServing } from "../../../monitor/health-rules.ts";
import { LiveView } from "../../../tools/top/live-view.ts";
import { createSampler } from "../../../tools/top/sampler.ts";
import { screenOf, type View } from "../../../tools/top/screen.ts";
import { connectOptionsOf } from "../../frame/connection.ts";
import type { Invocation } from "../../frame/definition.ts";
import type { AdminFlags } from "../../frame/flags.ts";
import { accessEnsemble, reportBadInput, serversOf } from "../../frame/members.ts";

/** The time between the two samples of a single screen. */
const RATE_MS = 500;

/** The flags of `menagerie top`. */
export interface TopFlags extends AdminFlags {
  readonly interval: number;
  readonly sort: View["order"];
  readonly once?: boolean;
}

/** `menagerie top`: resolves with the exit code, which is 1 for a single screen on which no server responds. */
export function top(invocation: Invocation<TopFlags>): Promise<number> {
  const { args, flags, variables, output } = invocation;
  const servers = serversOf(args[0], flags, variables);
  return reportBadInput(output, async () => {
    const { ensemble, client } = await accessEnsemble(servers, flags, variables, {
      warn: output.err,
      opensSession: true,
      logsIn: true,
      login: () => connectOptionsOf(flags, variables),
    });
    const takeSample = createSampler(() => ensemble.all(), client);
    const isScreen = !flags.once && !flags.json && variables.TERM !== "dumb";
    if (isScreen && process.stdin.isTTY && process.stdout.isTTY) {
      await new LiveView(flags.sort).run(takeSample, flags.interval * 1000);
      await ensemble.close();
      return 0;
    }
    let sample = await takeSample();
    // A rate needs two samples.
    if (sample.members.some(isServing)) sample = await sleep(RATE_MS).then(takeSample);
    await ensemble.close();
    const lines = screenOf(sample, { order: flags.sort, skipped: 0, rows: Infinity, columns: Infinity });
    output.out(flags.json ? `${oneLineJson(sample)}\n` : lines.map(({ text }) => `${text}\n`).join(""));
    // If the command line names servers, the exit code describes only those.
    const isNamed = (args[0] ?? flags.server) !== undefined;
    const probed = isNamed ? sample.members.slice(0, ensemble.named.length) : sample.members;
    return probed.every(({ role }) => role === "unreachable") ? 1 : 0;
  });
}
