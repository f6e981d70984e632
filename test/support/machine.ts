import { existsSync } from "node:fs";
import { createServer } from "node:net";
import { USES_NODE_INTERNALS } from "../../src/base/node-internals.ts";

function canListen(address: string): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer().once("error", () => resolve(false));
    server.listen(0, address, () => server.close(() => resolve(true)));
  });
}

/** The features of Linux that tests use and macOS lacks. */
const FEATURES = {
  "/dev/full": existsSync("/dev/full"),
  "/proc": existsSync("/proc/self"),
  "127.0.0.2": await canListen("127.0.0.2"),
  "Linux's socket errors": process.platform === "linux",
};

/** The condition for `skipIf`. It prints the missing feature. In CI it throws instead, so that CI skips nothing. */
export function lacks(feature: keyof typeof FEATURES): boolean {
  if (FEATURES[feature]) return false;
  if (process.env.CI && process.platform === "linux") throw new Error(`CI needs ${feature}`);
  console.warn(`Skipping a test that needs ${feature}, which this machine lacks.`);
  return true;
}

/** The condition for `skipIf` in a test of code that plain streams never run. CI must have selected them explicitly. */
export function usesPlainStreams(): boolean {
  if (USES_NODE_INTERNALS) return false;
  if (process.env.CI && !process.env.MENAGERIE_PLAIN_STREAMS)
    throw new Error("On this Node.js, CI needs a value for MENAGERIE_PLAIN_STREAMS");
  console.warn("Skipping a test of Node's internals, because sockets use plain streams.");
  return true;
}
