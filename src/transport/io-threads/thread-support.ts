import { Socket } from "node:net";
import { ownFile } from "../../base/own-file.ts";

/** Returns why this runtime cannot pass a socket to a thread, or undefined if it can. */
export function obstacleToThreads(): string | undefined {
  if (process.platform === "win32") return "they are not supported on Windows";
  const socket = new Socket();
  try {
    structuredClone(socket, { transfer: [socket as never] });
  } catch (error) {
    // A runtime that can transfer sockets objects only that this one is not connected.
    if ((error as NodeJS.ErrnoException).code === "ERR_WORKER_HANDLE_NOT_TRANSFERABLE") return undefined;
  }
  return `Node.js ${process.versions.node} cannot pass a socket to a thread; use the latest Node.js 26`;
}

/** The build makes a program of `thread-main.ts`. Sources that are compiled file by file keep it in its place. */
export function threadProgram(): URL {
  const own = ownFile();
  return new URL(
    own.endsWith("/base/own-file.js") ? "../transport/io-threads/thread-main.js" : "../bin/io-thread.js",
    own,
  );
}
