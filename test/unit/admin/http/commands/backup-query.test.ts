import { Readable } from "node:stream";
import { expect, test, vi } from "vitest";
import type { Backups } from "../../../../../src/admin/backups.ts";
import { backup } from "../../../../../src/admin/http/commands/backup.ts";
import { FakeAdminView, unusedServices } from "../../../../support/admin/fake-admin-view.ts";
import { override } from "../../../../support/override.ts";
import { CALLER } from "../../../../support/servers/server-parts.ts";

async function queryFor(range: string): Promise<object> {
  const read = vi.fn(async (_caller: unknown, _query: object) => ({ checkpoint: {} }));
  await backup.run({
    ...unusedServices,
    view: new FakeAdminView(),
    caller: CALLER,
    body: "",
    stream: Readable.from([]),
    viewer: async () => "member",
    backups: override<Backups>({ ...unusedServices.backups }, { read }),
    parameters: new Map(new URLSearchParams(`part=txns&${range}`)),
  });
  return read.mock.calls[0]![1];
}

test("a range of txns may be empty, and may start at zero", async () => {
  expect(await queryFor("after=0x0&through=0x0")).toEqual({ part: "txns", after: 0, through: 0 });
});

test.each(["through=5", "after=&through=5", "after=0", "after=6&through=5", "after=-1&through=5"])(
  "the range %s is rejected",
  async (range) => {
    await expect(queryFor(range)).rejects.toThrow("rising order");
  },
);
