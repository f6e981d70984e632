import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { involvesAcl } from "../../../src/tools/posix-acl.ts";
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
