import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Secret } from "../../../../../src/base/secret.ts";
import { passwd } from "../../../../../src/cli/commands/security/passwd.ts";
import { directoryWith } from "../../../../support/cli/directories.ts";

test("a user who is deleted while a password is being typed stays deleted", async () => {
  const file = join(directoryWith(), "users");
  const output = { out() {}, err() {} };
  const secret = async () => new Secret("secret");
  await passwd(file, "ann", {}, secret, output);
  const slowly = () => passwd(file, "ann", { delete: true }, secret, output).then(secret);
  await passwd(file, "bob", {}, slowly, output);
  expect(readFileSync(file, "utf8").match(/^\w+/gm)).toEqual(["bob"]);
});
