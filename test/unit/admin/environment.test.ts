import { createRequire, syncBuiltinESMExports } from "node:module";
import { describe, expect, it, vi } from "vitest";
import { nodeEnvironment } from "../../../src/admin/environment.ts";

describe("environment", () => {
  const environment = nodeEnvironment("1.2.3-x, built on y");

  it("has Apache's keys in Apache's order", () => {
    const keys =
      "zookeeper.version host.name java.version java.vendor java.home java.class.path java.library.path java.io.tmpdir " +
      "java.compiler os.name os.arch os.version user.name user.home user.dir os.memory.free os.memory.max os.memory.total";
    expect(environment.map(([key]) => key)).toEqual(keys.split(" "));
  });

  it("has a single-line value for each key", () => {
    for (const [key, value] of environment) expect(value, key).toMatch(/^.+$/);
    for (const [key, value] of environment.slice(-3)) expect(value, key).toMatch(/^\d+MB$/);
    expect(Object.fromEntries(environment)["zookeeper.version"]).toBe("1.2.3-x, built on y");
    expect(Object.fromEntries(environment)["java.version"]).toBe(process.version);
  });
});

it("still names the start directory after it has been deleted", () => {
  const directory = process.cwd();
  using _deleted = vi.spyOn(process, "cwd").mockImplementation(() => expect.unreachable("ENOENT"));
  expect(new Map(nodeEnvironment("1")).get("user.dir")).toBe(directory);
});

it.each([
  ["userInfo", "user.name"],
  ["homedir", "user.home"],
])("works without an account, for which %s fails", (call, key) => {
  const spy = vi
    .spyOn(createRequire(import.meta.url)("node:os"), call)
    .mockImplementation(() => expect.unreachable("ENOENT"));
  syncBuiltinESMExports();
  try {
    expect(new Map(nodeEnvironment("1")).get(key)).toBe("<NA>");
  } finally {
    spy.mockRestore();
    syncBuiltinESMExports();
  }
});
