// Preloaded into the server under test. On SIGUSR2 it collects garbage and writes a measurement to probe.json.
const { writeFileSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");

if (require("node:worker_threads").isMainThread) {
  require("node:v8").setFlagsFromString("--expose-gc");
  const collect = require("node:vm").runInNewContext("gc");
  process.on("SIGUSR2", async () => {
    // Buffers are freed some time after the collection that finds them.
    for (let round = 0; round < 3; round++) await sleep(50, collect());
    const { heapUsed, external } = process.memoryUsage();
    writeFileSync("probe.json", JSON.stringify(heapUsed + external));
  });
}
