// A script inherits the terminal of the person who starts it, so an `undo` that only prints a plan must not ask.
import { expect, test, vi } from "vitest";
import { startTestServer } from "../../../src/testing/index.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";

test.each(["--dry-run", "--data-dir"])(
  "an uncertain undo with %s asks nothing at a terminal",
  async (flag) => {
    const dataDir = directoryWith();
    await using server = await startTestServer({ storage: "disk", dataDir });
    const zk = await server.connect();
    for (const path of ["/app", "/app/a", "/app/b"]) await zk.create(path);
    for (const path of ["/app/a", "/app/b"])
      await runMenagerie(["delete", path, "--server", server.connectString]);

    const source = flag === "--dry-run" ? ["--server", server.connectString] : [dataDir];
    const prompt = vi.fn(async () => "");
    const { code, err } = await runMenagerie(["undo", "/app", flag, ...source], {
      prompt: async () => prompt,
    });
    expect(prompt).not.toHaveBeenCalled();
    expect([code, err]).toEqual([1, expect.stringMatching(`menagerie undo /app/b .*${flag}`)]);
  },
);
