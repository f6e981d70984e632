// Stores what is decided once for each installation, and what a rendering therefore cannot contain.
import { randomBytes } from "node:crypto";
import { callApi } from "./kube-api.mjs";

/**
 * Adds the keys that an object lacks. The patch fails if the object has changed, so no value is ever replaced.
 *
 * @param {string} resource
 * @param {string[]} keys
 * @param {() => string} generate
 */
async function complete(resource, keys, generate) {
  const { metadata, data = {} } = await callApi("GET", resource);
  const missing = keys.filter((key) => !Object.hasOwn(data, key));
  if (missing.length === 0) return;
  await callApi("PATCH", resource, {
    metadata: { resourceVersion: metadata.resourceVersion, annotations: { "menagerie/completed": "true" } },
    data: Object.fromEntries(missing.map((key) => [key, generate()])),
  });
  console.log(`Stored ${missing.join(", ")} in ${resource}.`);
}

/**
 * @param {import("./controller.mjs").Settings} settings
 * @param {boolean} hasRun whether a server has started. The ensemble may then exist, and must not be created again.
 */
export async function storeInstallValues({ name, passwords, bootstrapMinutes }, hasRun) {
  for (const [secret, keys] of Object.entries(passwords))
    await complete(`secrets/${secret}`, keys, () => btoa(randomBytes(16).toString("hex")));
  await complete(`configmaps/${name}-install`, ["bootstrapUntil"], () =>
    hasRun || bootstrapMinutes === 0 ? "" : new Date(Date.now() + bootstrapMinutes * 60_000).toISOString(),
  );
}
