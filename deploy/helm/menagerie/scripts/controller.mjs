// The controller of one release: see docs/internals/chart-controller.md. Its pod is ready when the rollout has ended,
// which is what `helm --wait`, Argo CD and Flux wait for.
import { createServer } from "node:http";
import { setTimeout } from "node:timers/promises";
import { Reconciler } from "./reconciler.mjs";

/**
 * @typedef {object} Settings
 * @property {string} name of the StatefulSet
 * @property {string} checksum of the StatefulSet that was rendered together with this controller
 * @property {string} selector of the servers' pods
 * @property {string} memberDomain
 * @property {number} clientPort
 * @property {number} bootstrapMinutes
 * @property {Record<string, string[]>} passwords the keys to generate, by the name of their Secret
 */

const PORT = 8080;
const POLL_MS = 1000;

// Without a listener, Node.js would open its debugger.
process.on("SIGUSR1", () => {});

const reconciler = new Reconciler(JSON.parse(process.env.CONTROLLER_SETTINGS));
/** @type {string | undefined} */
let progress = "Starting.";

/** @returns {Promise<string | undefined>} the reason for a negative answer */
async function objection(/** @type {string} */ path) {
  if (path === "/health/ready") return progress;
  const ordinal = /^\/may-stop\/(\d+)$/.exec(path)?.[1];
  if (ordinal === undefined) return "There is no such endpoint.";
  // Without the API, as after an uninstallation, nothing holds a pod.
  const mayStop = await reconciler.mayStop(Number(ordinal)).catch(() => true);
  return mayStop ? undefined : "The server is still a member.";
}

createServer(async ({ url }, response) => {
  const reason = await objection(url);
  response.writeHead(reason === undefined ? 200 : 503, { "content-type": "text/plain" }).end(reason);
}).listen(PORT);
// Process 1 ignores a signal that it does not handle.
process.on("SIGTERM", () => process.exit());

for (; ; await setTimeout(POLL_MS)) {
  const next = await reconciler.step().catch((error) => error.message);
  if (next !== progress) console.log(next ?? "The rollout is complete.");
  progress = next;
}
