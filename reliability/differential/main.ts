// Compares Menagerie with Apache ZooKeeper 3.9 on random request streams: docs/internals/reliability/checks.md.
import { Command, Option } from "commander";
import { wholeNumber } from "../reports/command.ts";
import { Deployment } from "./deployment.ts";
import { PLANTED_SETTING, search } from "./search.ts";

const options = new Command("npm run prove -- differential")
  .option("--requests <count>", "requests for each number of servers", wholeNumber(1), 1_000_000)
  .option("--seed <number>", "the seed of the first stream", wholeNumber(1), 1)
  .addOption(new Option("--servers <count>", "only this number of servers").choices(["1", "3"]))
  .addOption(new Option("--quick", "the same as --requests 10000").implies({ requests: 10_000 }))
  .option("--plant", "turn off Menagerie's ACL checks, to see the proof fail")
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse()
  .opts<{ requests: number; seed: number; servers?: string; plant?: true }>();

for (const servers of options.servers === undefined ? [1, 3] : [Number(options.servers)]) {
  const deployments = { ours: new Deployment(), theirs: new Deployment() };
  const dispose = (): Promise<unknown> =>
    Promise.all([deployments.ours.dispose(), deployments.theirs.dispose()]);
  const interrupt = (): Promise<never> => dispose().then(() => process.exit(1));
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, interrupt);
  try {
    console.log(`Comparing ${servers === 1 ? "standalone servers" : "ensembles of three servers"}.`);
    await deployments.theirs.start("apache-3.9", servers);
    await deployments.ours.start("menagerie", servers, options.plant ? PLANTED_SETTING : {});
    const { stats, finding } = await search(deployments, options, console.log);
    if (finding === undefined)
      console.log(`${stats}\n${stats.requests} requests, no undocumented difference.`);
    else process.exitCode = 1;
  } finally {
    await dispose();
    for (const signal of ["SIGINT", "SIGTERM"]) process.off(signal, interrupt);
  }
}
