// The server, clients and subtrees that the tests of one file of guarantees share.

import { afterAll, beforeAll } from "vitest";
import type { Client } from "../../../src/client/client.ts";
import { formatAcl, op, parseAcl } from "../../../src/client/index.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { type FrontEnds, startFrontEnds, UNDOS } from "./front-ends.ts";

export let at: FrontEnds;
export let zk: Client;
export let anyone: Client;
let roots = 0;

/** Starts the front ends for the tests of the calling file. */
export function useFrontEnds(): void {
  beforeAll(async () => {
    at = await startFrontEnds();
    ({ zk, anyone } = at);
  });
  afterAll(() => at.close());
}

export const newRoot = (): string => `/tree${roots++}`;
export const menagerie = (...args: string[]) => at.menagerie(...args);
export const size = async (path: string) =>
  (await zk.exists(path)) ? 1 + (await zk.countDescendants(path)) : 0;
export const aclOf = async (path: string) => formatAcl((await zk.getAcl(path)).acl);
export const protect = (path: string, others: string) =>
  zk.setAcl(path, parseAcl(`auth::cdrwa,world:anyone:${others}`));

/** A new subtree with `branches` branches of 11 znodes. */
export async function newTree(branches: number): Promise<string> {
  const root = newRoot();
  const tops = Array.from({ length: branches }, (_, at) => `${root}/b${at}`);
  const paths = tops.flatMap((top) => [top, ...Array.from({ length: 10 }, (_, at) => `${top}/n${at}`)]);
  await zk.multi([root, ...paths].map((path) => op.create(path, { data: path })));
  return root;
}

/** Overwrites two values that do not fit into one txn, and returns the zxid before that. */
export async function overwriteLarge(root: string): Promise<string> {
  await zk.set(root, "x".repeat(600_000));
  await zk.create(`${root}/a`, { data: "x".repeat(600_000) });
  const from = zxidText(zk.lastZxid);
  await zk.multi([root, `${root}/a`].map((path) => op.set(path, "new")));
  return from;
}

export async function zxidsOf(path: string): Promise<string[]> {
  const { out } = await menagerie("history", path, "-R", "--json");
  return [
    ...new Set(
      out
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line).zxid as string),
    ),
  ];
}

/** The rows of a table, as functions that resolve with whether the front end has reported success. */
export function rowsOf<Args extends unknown[]>(
  table: Record<string, (at: FrontEnds, ...args: Args) => Promise<unknown>>,
) {
  return Object.entries(table).map(
    ([name, run]) => [name, async (...args: Args) => (await run(at, ...args)) === undefined] as const,
  );
}

export const undoAll = async (path: string, zxid?: string) =>
  (await UNDOS.menagerie!(at, path, { zxid })) === undefined;
