import { op } from "../../src/client/operations.ts";
import type { WorkloadAction } from "../run/ensemble-workload.ts";

/**
 * Returns an action that builds, lists and deletes a subtree with the bulk operations. Each subtree has a new name, so
 * what the client must see follows from its acknowledged calls.
 */
export function bulkAction(): WorkloadAction {
  let count = 0;
  return async ({ client, name }) => {
    const base = `/w/${name}-bulk-${++count}`;
    const expectEqual = (what: string, actual: unknown, expected: string): void => {
      if (String(actual) !== expected)
        throw new Error(`${what} of ${base}: ${actual} instead of ${expected}`);
    };
    await Promise.all([client.createIfAbsent(base), client.createIfAbsent(base, { data: "late" })]);
    await client.multi(["a", "b", "b/deep"].map((child) => op.create(`${base}/${child}`, { data: child })));
    await client.createIfAbsent(`${base}/c`, { data: "c" });
    const names: string[] = [];
    for await (const { children } of client.childrenPages(base, { pageSize: 1 })) names.push(...children);
    expectEqual("the pages", names.sort(), "a,b,c");
    const { children } = await client.childrenWithData(base);
    expectEqual("the data", children.map(({ data }) => new TextDecoder().decode(data!)).sort(), "a,b,c");
    await client.deleteAll(base);
    expectEqual("the Stat after the delete", await client.exists(base), "null");
  };
}
