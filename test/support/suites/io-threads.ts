// A vitest setup file. With TEST_IO_THREADS=N, every TLS server in the test's process has N I/O threads.
export {};

if (process.env.TEST_IO_THREADS !== undefined) {
  const { schema } = await import("../../../src/config/schema.ts");
  const { obstacleToThreads } = await import("../../../src/transport/io-threads/thread-support.ts");
  if (obstacleToThreads() !== undefined) throw new Error(obstacleToThreads());
  Object.assign(schema.clients.ioThreads, { default: Number(process.env.TEST_IO_THREADS) });
}
