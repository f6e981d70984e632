import { readdirSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { hashed } from "../../../src/config/resolve/resolve-login.ts";
import { Checkout } from "../../support/repository/checkout.ts";

test("passwd keeps the file if only a part of the new one can be written", async () => {
  const checkout = await Checkout.create();
  onTestFinished(() => checkout.remove());
  const users = Array.from({ length: 100 }, (_, at) => `user${at}`);
  const text = users.map((user) => `${user}:zk-sasl-md5:${hashed(user, "s3cr3t")}\n`).join("");
  const file = checkout.write("users/passwords", text);
  // Like a disk that is nearly full, this limit makes the first write short, and only the second one fail.
  const limited = ["-c", 'ulimit -f 1 && exec "$@"', "sh", process.execPath];
  const command = [checkout.path("dist/bin/menagerie.js"), "passwd", file, "user0", "--delete"];
  const { code, stderr } = await checkout.run("sh", [...limited, ...command]);
  expect(checkout.read("users/passwords")).toBe(text);
  expect([code, stderr]).toEqual([1, expect.stringContaining("cannot be changed: EFBIG")]);
  expect(readdirSync(checkout.path("users"))).toEqual(["passwords"]);
});
