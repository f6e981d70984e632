// Version 0.6.0 ignored these names, so a program may pass anything under them.
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { connectLazily } from "../../../src/client/index.ts";
import { SetPartitioner } from "../../../src/recipes/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";

let server: TestServer;
let warnings: string[];
beforeEach(async () => {
  server = await startTestServer();
  warnings = [];
  vi.spyOn(process, "emitWarning").mockImplementation((warning) => void warnings.push(String(warning)));
});
afterEach(async () => {
  vi.restoreAllMocks();
  await server.close();
});

it("an unusable value of a new TLS option is ignored with a warning, and null without one", async () => {
  const tls = { caFile: "", crlFile: null, certFile: 1, load: true } as never;
  await connectLazily(server.connectString, { tls }).close();
  const ignored = warnings.flatMap((text) => /ignores the option "(\w+)"/.exec(text)?.[1] ?? []);
  expect(ignored.sort()).toEqual(["caFile", "certFile", "load"]);
  expect(() => connectLazily(server.connectString, { tls: { ca: 1 } as never })).toThrow(/tls\.ca must/);
});

it("a SetPartitioner ignores an unusable onSuspended, and a similar name", async () => {
  const zk = await server.connect();
  for (const extra of [{ onSuspended: () => {} }, { onSuspend: "stop" }] as object[])
    await new SetPartitioner(zk, "/set", { items: ["a"], ...extra }).close();
  expect(warnings).toEqual([
    expect.stringContaining('"onSuspended"'),
    expect.stringContaining('"onSuspend"'),
  ]);
});
