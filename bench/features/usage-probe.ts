// Preloaded into a command, whose figures cannot be read from /proc once it has exited. They go to descriptor 3.

import { writeSync } from "node:fs";
import { isMainThread } from "node:worker_threads";

if (isMainThread) process.on("exit", () => writeSync(3, JSON.stringify(process.resourceUsage())));
