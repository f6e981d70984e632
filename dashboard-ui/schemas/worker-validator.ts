import {
  CHECK_MS_MAX,
  type SchemaFinding,
  type SchemaValidator,
} from "../../src/actions/schemas/schema-finding.ts";

/** scripts/build/pages.mjs writes this file. */
const WORKER_URL = "chunks/schema-worker.js";

interface PolicyFactory {
  createPolicy(
    name: string,
    rules: { createScriptURL(): string },
  ): { createScriptURL(input: string): string };
}

/** Trusted Types require a policy for the URL of a worker. This one can produce no other URL. */
const policy = (globalThis as { trustedTypes?: PolicyFactory }).trustedTypes?.createPolicy("schema-worker", {
  createScriptURL: () => WORKER_URL,
});

let worker: Worker | undefined;
let previous: Promise<unknown> = Promise.resolve();

/** Checks one value at a time in a worker, which is loaded for the first. */
export const validateInWorker: SchemaValidator = (schema, value) => {
  const result = previous.then(async () => {
    if (worker === undefined) {
      worker = new Worker(policy?.createScriptURL("") ?? WORKER_URL);
      await reply(worker);
    }
    worker.postMessage([schema, value]);
    return reply(worker, CHECK_MS_MAX);
  });
  previous = result.catch(() => {});
  return result;
};

function reply(from: Worker, limitMs?: number): Promise<SchemaFinding | undefined> {
  let timer: number | undefined;
  return new Promise<SchemaFinding | undefined>((resolve, reject) => {
    const end = (): void => {
      from.terminate();
      worker = undefined;
    };
    from.onmessage = ({ data }) => resolve(data ?? undefined);
    from.onerror = () => {
      end();
      reject(new Error("The schema check could not run. Check your connection, and try again."));
    };
    if (limitMs === undefined) return;
    timer = setTimeout(() => {
      end();
      resolve({ kind: "timeout" });
    }, limitMs);
  }).finally(() => clearTimeout(timer));
}
