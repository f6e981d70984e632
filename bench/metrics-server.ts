// The server for `npm run bench -- --metrics`. With `--without-metrics` as its first argument it keeps only a few plain
// counters. Both sides run this bundle, so metrics are the only difference.
import { Summary } from "../src/base/summary.ts";
import { NamespaceSummaries, ServerStats } from "../src/core/pipeline/accounting/server-stats.ts";
import { ServerMetrics } from "../src/server/observability/server-metrics.ts";

if (process.argv[2] === "--without-metrics") {
  process.argv.splice(2, 1);
  Summary.prototype.add = () => {};
  NamespaceSummaries.prototype.add = () => {};
  ServerStats.prototype.countOperation = () => {};
  ServerStats.prototype.countResponse = () => {};
  ServerMetrics.prototype.observeRequests = () => {};
}

await import("../src/cli/zk-server.ts");
