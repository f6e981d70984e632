import { afterEach, expect, it, vi } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { startInProcessServer, stopInProcessServers } from "../../support/servers/test-server.ts";

const rejection = vi.hoisted(() => ({ code: "" }));

// A test cannot mount such a file system, so fsync fails for directories here. Everything else uses the real disk.
vi.mock("node:fs", async (original) => {
  const fs = await original<typeof import("node:fs")>();
  const fsync = (fd: number, done: (error: Error | null) => void): void => {
    if (fs.fstatSync(fd).isDirectory()) done(Object.assign(new Error(rejection.code), rejection));
    else fs.fsync(fd, done);
  };
  return { ...fs, fsync };
});

afterEach(stopInProcessServers);

it.each(["EINVAL", "EPERM"])(
  "a server that cannot sync directories (%s) warns once and serves",
  async (code) => {
    rejection.code = code;
    const { port, log } = await startInProcessServer();
    await using zk = await connect(`127.0.0.1:${port}`);
    await zk.create("/a");
    const warnings = log.messages("warn").filter((message) => message.includes("cannot sync directories"));
    expect(warnings).toEqual([expect.stringContaining(code)]);
  },
);

it("a real I/O error while syncing a directory still fails the start", async () => {
  rejection.code = "EIO";
  await expect(startInProcessServer()).rejects.toThrow("EIO");
});
