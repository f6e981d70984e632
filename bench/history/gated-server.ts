// A server whose file reads can be paused. Once it is serving, only the indexer reads files, so this pauses indexing.
// The parent sends true or false for "open", and receives the number of bytes read.
import type { Disk } from "../../src/base/ports.ts";
import { configFromEntries, startServer } from "../../src/server/index.ts";
import { createNodeDisk } from "../../src/storage/node-disk.ts";

let gate = Promise.resolve();
let open = (): void => {};
let bytesRead = 0;

// Patch the class, because a server with an injected disk does no background work.
const disk: Disk = Object.getPrototypeOf(createNodeDisk());
const openRead = disk.openRead.bind(createNodeDisk());
disk.openRead = async (path) => {
  const reader = await openRead(path);
  const read = async (into: Uint8Array, position: number) => {
    await gate;
    bytesRead += into.length;
    return reader.read(into, position);
  };
  return { size: reader.size, read, close: () => reader.close() };
};

const entries = {
  dataDir: process.argv[2]!,
  clientPort: "0",
  clientPortAddress: "127.0.0.1",
  "admin.enableServer": "false",
};
const server = await startServer(configFromEntries(entries));
process.on("disconnect", () => process.exit());
process.on("message", (isOpen) => {
  open();
  if (!isOpen) gate = new Promise((resolve) => (open = resolve));
  process.send!(bytesRead);
});
process.send!(server.clientPort);
