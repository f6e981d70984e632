import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { startInProcessServer, stopInProcessServers } from "../../support/servers/test-server.ts";

/** A test cannot mount such a file system, so fsync fails for directories here. Everything else uses the real disk. */
function rejectDirectorySyncs(code: string): void {
  const { fsync } = fs;
  const spy = vi.spyOn(fs, "fsync").mockImplementation((fd, done) => {
    if (fs.fstatSync(fd).isDirectory()) done(Object.assign(new Error(code), { code }));
    else fsync(fd, done);
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}

afterEach(stopInProcessServers);

it.each(["EINVAL", "EPERM"])(
  "a server that cannot sync directories (%s) warns once and serves",
  async (code) => {
    rejectDirectorySyncs(code);
    const { port, log } = await startInProcessServer();
    await using zk = await connect(`127.0.0.1:${port}`);
    await zk.create("/a");
    const warnings = log.messages("warn").filter((message) => message.includes("cannot sync directories"));
    expect(warnings).toEqual([expect.stringContaining(code)]);
  },
);

it("a real I/O error while syncing a directory still fails the start", async () => {
  rejectDirectorySyncs("EIO");
  await expect(startInProcessServer()).rejects.toThrow("EIO");
});
