import { describe, expect, it } from "vitest";
import { type Client, OPEN_ACL, op, Perms } from "../../../../src/client/index.ts";
import { type SuiteWorld, textOf } from "./suite-world.ts";

const allBut = (perms: number) => [{ ...OPEN_ACL[0]!, perms: Perms.all & ~perms }];
const numbered = (count: number, prefix = "n"): string[] =>
  Array.from({ length: count }, (_, i) => `${prefix}${i}`);

async function createEach(zk: Client, paths: readonly string[], data = ""): Promise<void> {
  for (const batch of zk.batches(paths.map((path) => op.create(path, { data })))) await zk.multi(batch);
}

/** The calls that use Menagerie's bulk operations. They must give the same results on Apache, which has none. */
export function bulkSuite({ client, fresh }: SuiteWorld): void {
  describe("bulk calls", () => {
    it("pages list each remaining child once, while the listed ones are deleted", async () => {
      const zk = await client();
      const base = fresh();
      const groups = [["z"], numbered(3, "a"), numbered(11, "m"), ["b"], numbered(2, "c")];
      await zk.create(base);
      for (const names of groups) await zk.multi(names.map((name) => op.create(`${base}/${name}`)));
      const listed: string[] = [];
      let pages = 0;
      for await (const { children } of zk.childrenPages(base, { pageSize: 3 })) {
        listed.push(...children);
        pages++;
        await zk.multi(children.map((name) => op.delete(`${base}/${name}`)));
      }
      expect(listed.sort()).toEqual(groups.flat().sort());
      expect(pages).toBeGreaterThan(3);
      expect(await zk.childrenPage(base)).toMatchObject({
        children: [],
        cursor: undefined,
        stat: { numChildren: 0 },
      });
      await expect(zk.childrenPage(`${base}/x`)).rejects.toMatchObject({ code: "NONODE", path: `${base}/x` });
    });

    it("a cursor of either kind continues in another session", async () => {
      const zk = await client();
      const other = await client();
      const base = fresh();
      await zk.create(base);
      for (const name of ["a", "b", "c"]) await zk.create(`${base}/${name}`);
      const { children, cursor } = await zk.childrenPage(base, { pageSize: 2 });
      expect(children).toEqual(["a", "b"]);
      for (const each of [cursor, "nb", `z${(await zk.exists(`${base}/c`))!.czxid}`])
        expect(await other.childrenPage(base, { cursor: each })).toMatchObject({
          children: ["c"],
          cursor: undefined,
        });
    });

    it("reads children with their data, also beyond the size of a reply", async () => {
      const zk = await client({ replyBytesMax: 4096 });
      const states: string[] = [];
      zk.on("state", (state) => states.push(state));
      for (const count of [3, 40]) {
        const base = fresh();
        await createEach(zk, [base, ...numbered(count, `${base}/`)], "x".repeat(500));
        const { children, stat } = await zk.childrenWithData(base);
        expect([children.length, stat.numChildren]).toEqual([count, count]);
        expect(children.find(({ name }) => name === "1")).toEqual({
          name: "1",
          ...(await zk.get(`${base}/1`)),
        });
        await zk.setAcl(`${base}/1`, allBut(Perms.read));
        await expect(zk.childrenWithData(base)).rejects.toMatchObject({ code: "NOAUTH", path: `${base}/1` });
        const results = await zk.getMany([`${base}/0`, `${base}/1`, `${base}/x`]);
        expect(results.map((each) => (each.isOk ? each.data!.length : each.error.code))).toEqual([
          500,
          "NOAUTH",
          "NONODE",
        ]);
      }
      expect(states).toEqual([]);
    });

    it("createIfAbsent keeps an existing znode, and stays in order with other calls", async () => {
      const zk = await client();
      for (const path of [fresh(), fresh()]) {
        const [, , { data, stat }] = await Promise.all([
          zk.createIfAbsent(path, { data: "first", mode: "ephemeral" }),
          zk.createIfAbsent(path, { data: "second" }),
          zk.get(path),
        ]);
        expect([textOf(data), stat.ephemeralOwner]).toEqual(["first", zk.session!.id]);
        await expect(zk.createIfAbsent(`${path}x/y`)).rejects.toMatchObject({ code: "NONODE" });
      }
    });

    it("deleteAll handles wide, deep and bushy subtrees, and counts every znode", async () => {
      const zk = await client();
      const base = fresh();
      const subtrees = numbered(30, `${base}/b`).flatMap((subtree) => [
        subtree,
        ...numbered(3, `${subtree}/`),
      ]);
      const chain = numbered(12).map((_, depth) => base + "/d".repeat(depth + 1));
      const paths = [base, ...subtrees, ...chain, `${base}/wide`, ...numbered(1200, `${base}/wide/`)];
      await createEach(zk, paths);
      // A recursive delete needs DELETE on a leaf too, and the ordinary one does not.
      await zk.setAcl(`${base}/b0/0`, allBut(Perms.delete));
      const progress: number[] = [];
      await zk.deleteAll(base, { onProgress: (deleted) => progress.push(deleted) });
      expect([await zk.exists(base), progress.at(-1)]).toEqual([null, paths.length]);
      expect(progress.length).toBeGreaterThan(2);
    });

    it("deleteAll stops at a znode that it may not delete", async () => {
      const zk = await client();
      const base = fresh();
      await createEach(zk, [base, `${base}/a`, `${base}/a/b`]);
      await zk.setAcl(`${base}/a`, allBut(Perms.delete));
      await expect(zk.deleteAll(base)).rejects.toMatchObject({ code: "NOAUTH", path: `${base}/a/b` });
    });
  });
}
