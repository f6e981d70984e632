import { expect, vi } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import { beforeCall } from "../clients/before-call.ts";
import { keeperError } from "../clients/replies.ts";
import { hasSettled } from "../held-calls.ts";
import { replaceUntilRestored } from "../replace.ts";
import { advance, instantServer } from "./instant-server.ts";

/** An {@link instantServer}, with reads that do not depend on `zk` and with listeners for a recipe's reports. */
export async function observedServer() {
  const world = await instantServer();
  const { other } = world;
  const text = async (path: string) => Buffer.from((await other.get(path)).data ?? "").toString();
  const paths = async (parent: string) =>
    (await other.children(parent)).children.sort().map((name) => `${parent}/${name}`);
  return { ...world, text, paths, reports: { onError: vi.fn(), onWarning: vi.fn() } };
}

/** The result of a call that must settle while the clock stands still. */
export async function atOnce<T>(call: Promise<T>): Promise<T> {
  expect(await hasSettled(call), "the call has settled").toBe(true);
  return call;
}

/** Delays the client's next call of `method` until the result is called. */
export function delayNext(client: Client, method: keyof Client): () => Promise<void> {
  let proceed = (): void => {};
  const gate = new Promise<void>((resolve) => {
    proceed = resolve;
  });
  beforeCall(client, method, "", () => gate);
  return () => {
    proceed();
    return advance();
  };
}

/** Rejects the client's calls of `method` for some paths with NOAUTH, until the result is called. */
export function deny(client: Client, method: "get" | "exists" | "childrenPages", paths: RegExp): () => void {
  const original = client[method];
  const denying = (path: string, options: unknown) => {
    if (!paths.test(path)) return Reflect.apply(original, client, [path, options]);
    if (method === "childrenPages") throw keeperError("NOAUTH", path);
    return Promise.reject(keeperError("NOAUTH", path));
  };
  return replaceUntilRestored(client, method, denying);
}

/** Returns a count of the listeners that are added to the client from now on, and not removed. */
export function countListeners(client: Client): () => number {
  const [on, added] = [client.on, new Set<unknown>()];
  vi.spyOn(client, "on").mockImplementation((...args: unknown[]) => {
    const remove = Reflect.apply(on, client, args);
    added.add(remove);
    return () => {
      added.delete(remove);
      remove();
    };
  });
  return () => added.size;
}
