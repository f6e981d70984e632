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
 * Creates an empty Secret at the installation. Later, a missing one was lost, and new passwords would lock everyone out.
 *
 * @param {string} name
 * @param {boolean} hasRun
 */
async function ensureSecret(name, hasRun) {
  const found = await callApi("GET", `secrets/${name}`).catch((error) => {
    if (error.status !== 404) throw error;
  });
  if (found !== undefined) return;
  if (hasRun)
    throw new Error(
      `The Secret ${name} is missing. Restore it from /secrets in a running pod, or to get new passwords, run: kubectl create secret generic ${name}`,
    );
  // Unlike a POST, an apply has the name in its URL, so the Role can allow just this Secret.
  await callApi("PATCH", `secrets/${name}?fieldManager=menagerie-controller`, {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name },
  });
}

/**
 * @param {import("./controller.mjs").Settings} settings
 * @param {boolean} hasRun whether a server has started. The ensemble may then exist, and must not be created again.
 */
export async function storeInstallValues({ name, passwords, bootstrapMinutes }, hasRun) {
  // This key is stored last, so it shows an earlier installation even while no pod runs.
  const isInstalled = Object.hasOwn(
    (await callApi("GET", `configmaps/${name}-install`)).data ?? {},
    "bootstrapUntil",
  );
  for (const [secret, keys] of Object.entries(passwords)) {
    await ensureSecret(secret, hasRun || isInstalled);
    await complete(`secrets/${secret}`, keys, () => btoa(randomBytes(16).toString("hex")));
  }
  await complete(`configmaps/${name}-install`, ["bootstrapUntil"], () =>
    hasRun || bootstrapMinutes === 0 ? "" : new Date(Date.now() + bootstrapMinutes * 60_000).toISOString(),
  );
}
