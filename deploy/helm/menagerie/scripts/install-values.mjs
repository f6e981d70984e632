// Stores what is decided once for each installation, and what a rendering therefore cannot contain.
import { randomBytes } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { callApi } from "./kube-api.mjs";

/**
 * Sets the data of an object. The patch fails if the object has changed since it was read.
 *
 * @param {string} kind
 * @param {any} object
 * @param {Record<string, string>} data
 */
async function store(kind, { metadata: { name, resourceVersion }, data: before = {} }, data) {
  if (isDeepStrictEqual(before, data)) return;
  await callApi("PATCH", `${kind}/${name}`, {
    metadata: { resourceVersion, annotations: { "menagerie/completed": "true" } },
    data: { ...Object.fromEntries(Object.keys(before).map((key) => [key, null])), ...data },
  });
  console.log(`Stored ${Object.keys(data).join(", ")} in ${kind}/${name}.`);
}

function readOrCreateSecret(/** @type {string} */ name) {
  return callApi("GET", `secrets/${name}`).catch((error) => {
    if (error.status !== 404) throw error;
    // Unlike a POST, an apply has the name in its URL, so the Role can allow just this Secret.
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name } };
    return callApi("PATCH", `secrets/${name}?fieldManager=menagerie-controller`, secret);
  });
}

/** Whether a running server has passwords from this Secret. */
async function isInUse(/** @type {string} */ name, /** @type {string} */ selector) {
  const { items } = await callApi("GET", `pods?labelSelector=${encodeURIComponent(selector)}`);
  return items.some(
    ({ spec, status }) =>
      status.phase === "Running" &&
      spec.volumes.some(({ secret }) => secret?.secretName === name && secret.items),
  );
}

/**
 * Generates the missing passwords of a Secret. A rendering must contain the Secret, or a pruning sync would delete it.
 * A replacing sync therefore empties it, and it is restored from a copy that no rendering contains.
 *
 * @param {string} name
 * @param {string[]} keys
 * @param {string} selector of the servers' pods
 */
async function storePasswords(name, keys, selector) {
  const copy = await readOrCreateSecret(`${name}-copy`);
  const secret = await callApi("GET", `secrets/${name}`);
  const known = secret.data ?? copy.data;
  if (known === undefined && keys.length > 0 && (await isInUse(name, selector)))
    throw new Error(
      `The Secret ${name} is empty, and new passwords would lock out the running servers. Restore it from /secrets in one of their pods.`,
    );
  const generated = keys.map((key) => [key, btoa(randomBytes(16).toString("hex"))]);
  const data = { ...Object.fromEntries(generated), ...known };
  // The copy comes first, so that no password is in use without one.
  await store("secrets", copy, data);
  await store("secrets", secret, data);
}

/**
 * @param {import("./controller.mjs").Settings} settings
 * @param {boolean} hasRun whether a server has started. The ensemble may then exist, and must not be created again.
 */
export async function storeInstallValues({ name, selector, passwords, bootstrapMinutes }, hasRun) {
  for (const [secret, keys] of Object.entries(passwords)) await storePasswords(secret, keys, selector);
  const record = await callApi("GET", `configmaps/${name}-install`);
  const bootstrapUntil =
    hasRun || bootstrapMinutes === 0 ? "" : new Date(Date.now() + bootstrapMinutes * 60_000).toISOString();
  await store("configmaps", record, { bootstrapUntil, ...record.data });
}
