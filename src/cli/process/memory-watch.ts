// The thread of `guardMemory`.
import { parentPort, workerData } from "node:worker_threads";
import { setTimeout } from "../../base/real-time.ts";
import { memoryCheck } from "./memory-check.ts";

const check = memoryCheck(workerData, (verdict) =>
  verdict === "kill" ? process.kill(process.pid, "SIGKILL") : parentPort!.postMessage("exit"),
);

function watch(): void {
  setTimeout(watch, check().pauseMs);
}

parentPort!.postMessage("watching");
watch();
