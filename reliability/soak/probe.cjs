// Preloaded into the processes of a soak. It answers each connection with the memory in use after a collection.
const { createServer } = require("node:net");
const { join } = require("node:path");
const { getHeapCodeStatistics, setFlagsFromString } = require("node:v8");
const { runInNewContext } = require("node:vm");
const { isMainThread } = require("node:worker_threads");

if (isMainThread) {
  createServer(async (socket) => {
    setFlagsFromString("--expose-gc");
    const collect = runInNewContext("gc");
    // Buffers are freed in the background, after the collection that has found them.
    for (let round = 0; round < 3; round++) {
      collect();
      await new Promise((next) => setTimeout(next, 50));
    }
    // V8 goes on compiling the rarer paths for the whole run, which is bounded by the size of the program.
    const code = getHeapCodeStatistics();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    const heapBytes = heapUsed - code.code_and_metadata_size - code.bytecode_and_metadata_size;
    socket.on("error", () => {}).end(JSON.stringify({ heapBytes, bufferBytes: arrayBuffers }));
  })
    .listen(join(process.env.SOAK_PROBES, String(process.pid)))
    .unref();
}
