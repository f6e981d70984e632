import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { digestAcl } from "../../../src/client/index.ts";

test.each([
  ["SHA1", "sha1"],
  ["SHA-384", "sha384"],
  ["SHA3-256", "sha3-256"],
  ["SHA3-512", "sha3-512"],
] as const)("digestAcl hashes with %s, and may grant nothing", (algorithm, name) => {
  const id = `ann:${createHash(name).update("ann:é:x").digest("base64")}`;
  expect(digestAcl("ann", "é:x", { algorithm, perms: 0 })).toEqual([
    { perms: 0, id: { scheme: "digest", id } },
  ]);
});
