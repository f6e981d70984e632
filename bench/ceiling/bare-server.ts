// The ceiling of the platform, run as `bare-server.mjs PORT PORT`. Behind the first port the main thread writes the log
// itself. Behind the second, the thread pool does. Which is faster depends on the disk and the load.
import { once } from "node:events";
import { createServer } from "node:net";
import { BareConnection, type TcpHandle } from "./bare-connection.ts";
import { GroupCommit } from "./group-commit.ts";
import { RingFile } from "./ring-file.ts";

interface Listening {
  readonly _handle: { onconnection(status: number, handle: TcpHandle): void };
}

async function listen(port: number, log: GroupCommit): Promise<void> {
  const server = createServer().listen(port, "127.0.0.1");
  await once(server, "listening");
  // The sockets that node:net makes for a server allocate a buffer for every read, so we make our own.
  (server as unknown as Listening)._handle.onconnection = (status, handle) => {
    if (status === 0) new BareConnection(handle, log);
  };
}

const file = new RingFile(process.cwd());
const blocking = new GroupCommit((bytes, done) => {
  file.writeBlocking(bytes);
  done();
});
await listen(Number(process.argv[2]), blocking);
await listen(Number(process.argv[3]), new GroupCommit((bytes, done) => file.writeInPool(bytes, done)));
