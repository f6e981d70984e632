import fs from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, test, vi } from "vitest";
import {
  copyPermissions,
  type ReplaceOptions,
  replaceFile,
  replaceFileSync,
} from "../../../src/base/replace-file.ts";
import { directoryWith, filesIn } from "../../support/cli/directories.ts";
import { override } from "../../support/override.ts";

afterEach(() => void vi.restoreAllMocks());

function fail(call: "fdatasync" | "fsync" | "rename" | "fchown", code: string): void {
  const reject = (): never => {
    throw Object.assign(new Error(code), { code });
  };
  vi.spyOn(fs, call).mockImplementation(reject);
  vi.spyOn(fs, `${call}Sync`).mockImplementation(reject);
}

describe.each([replaceFile, replaceFileSync])("%o", (replace) => {
  async function outcome(options?: ReplaceOptions) {
    const dir = directoryWith({ a: "old" });
    const code = await (async () => replace(join(dir, "a"), "new", options))().catch((error) => error.code);
    return { code, files: filesIn(dir), mode: fs.statSync(join(dir, "a")).mode & 0o777 };
  }

  test.each([
    ["fdatasync", "ENOSPC", "ENOSPC", "old"],
    ["rename", "EBUSY", "EBUSY", "old"],
    ["fsync", "EIO", "EIO", "new"],
    ["fsync", "EINVAL", undefined, "new"],
  ] as const)(
    "if %s fails with %s, it reports %s and leaves only the %s file",
    async (call, injected, reported, a) => {
      fail(call, injected);
      const { code, files } = await outcome();
      expect([code, files]).toEqual([reported, { a }]);
    },
  );

  test("gives nobody new rights if the owner and the group cannot be kept", async () => {
    const like = { uid: 4242, gid: 4242, mode: 0o674 };
    fail("fchown", "EPERM");
    expect([(await outcome()).mode, (await outcome({ like })).mode]).toEqual([0o600, 0o644]);
    expect(await outcome({ like, requiresOwner: true })).toMatchObject({
      code: "EPERM",
      files: { a: "old" },
    });
  });
});

test("a folder that cannot be read does not fail a replacement", async () => {
  fail("fsync", "EACCES");
  await expect(replaceFile(join(directoryWith(), "a"), "new")).resolves.toBeUndefined();
});

test.each([
  [true, 0o640, 1],
  [false, 0o600, 0],
])("if only the group differs, and can be kept: %s, its rights follow", (isKept, mode, acls) => {
  const own = { uid: 1, gid: 1, mode: 0o640 };
  const stats = override(fs.statSync(import.meta.filename), own);
  vi.spyOn(fs, "fstatSync").mockReturnValue(stats);
  if (isKept) vi.spyOn(fs, "fchownSync").mockReturnValue();
  else fail("fchown", "EPERM");
  const [chmod, copyAcl] = [vi.spyOn(fs, "fchmodSync").mockReturnValue(), vi.fn()];
  copyPermissions(-1, { ...own, gid: 2, copyAcl });
  expect([chmod.mock.calls, copyAcl.mock.calls.length]).toEqual([[[-1, mode]], acls]);
});
