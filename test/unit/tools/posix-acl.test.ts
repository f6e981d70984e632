import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { involvesAcl, permissionsOf } from "../../../src/tools/posix-acl.ts";
import { directoryWith } from "../../support/cli/directories.ts";

test.skipIf(process.platform !== "linux")("an ACL is found on any of many files, or on its folder", () => {
  const directory = directoryWith();
  const ls =
    '#!/bin/sh\nfor path; do case $path in */acl) echo "drwxr-x---+ $path";; *) echo "drwxr-x---. $path";; esac; done\n';
  writeFileSync(join(directory, "ls"), ls, { mode: 0o700 });
  vi.stubEnv("PATH", directory);
  onTestFinished(() => void vi.unstubAllEnvs());
  const plain = Array.from({ length: 450 }, (_, at) => `/plain/+${at}`);
  expect(["/a/b", "/a/acl", "/acl/b"].map((last) => involvesAcl([...plain, last]))).toEqual([
    false,
    true,
    true,
  ]);
});

test.skipIf(process.platform !== "linux").each([
  [0o600, false],
  [0o640, true],
  [0o620, true],
  [0o610, true],
])("a replacement keeps the ACL behind a link only if its mask grants something (%#)", (mode, keepsAcl) => {
  const directory = directoryWith();
  const file = join(directory, "key");
  writeFileSync(
    join(directory, "ls"),
    "#!/bin/sh\ncase $1 in *L*) echo -rw-r-----+;; *) echo lrwxrwxrwx;; esac\n",
    { mode: 0o700 },
  );
  writeFileSync(file, "");
  chmodSync(file, mode);
  vi.stubEnv("PATH", directory);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect("copyAcl" in permissionsOf(file)!).toBe(keepsAcl);
});
