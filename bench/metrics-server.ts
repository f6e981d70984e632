// The server of `npm run bench -- --metrics`. With `--without-metrics` as its first argument it counts nothing but a few
// plain integers. Both sides run this one bundle, so that they differ in nothing else.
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
