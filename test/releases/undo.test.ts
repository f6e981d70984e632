// An undo between today's code and 0.11.0, which rejects brief lists of changes and does not know the stop marker.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { deleteSubtree } from "../../src/actions/delete.ts";
import { connect, op } from "../../src/client/index.ts";
import type * as today from "../../src/server/index.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { releasedCommand, releasedModules } from "../support/release/released-code.ts";
import { InProcessEnsemble } from "../support/servers/in-process-ensemble.ts";

const RELEASE = "b19d27691";

it.each(["server", "command"])(
  "undo restores a complete and a stopped deletion with the %s of 0.11.0",
  async (old) => {
    const ensemble = await InProcessEnsemble.create(3, { "history.admitAllClients": "true" });
    onTestFinished(() => ensemble.end());
    const release = await releasedModules<typeof today>(RELEASE, "server/index");
    await Promise.all(
      ensemble.ids.map((id) => (old === "server" ? ensemble.startRelease(id, release) : ensemble.start(id))),
    );
    const server = `127.0.0.1:${ensemble.member(await ensemble.untilServing()).clientPort}`;
    const undo = async (path: string): Promise<void> => {
      const args = ["undo", path, "--yes", "--server", server];
      if (old === "server") expect(await runMenagerie(args)).toMatchObject({ code: 0 });
      else await promisify(execFile)(process.execPath, [await releasedCommand(RELEASE), ...args]);
    };
    await using zk = await connect(server);
    for (const [root, stopsAt] of [
      ["/complete", Infinity],
      ["/stopped", 4],
    ] as const) {
      const paths = [root, ...Array.from({ length: 20 }, (_, at) => `${root}/n${at}`)];
      await zk.multi(paths.map((path) => op.create(path, { data: path })));
      const stop = new AbortController();
      const onProgress = (done: number) => done >= stopsAt && stop.abort();
      await deleteSubtree(zk, root, { signal: stop.signal, batchSize: 2, onProgress }).catch(() => {});
      expect(await zk.exists(root)).toEqual(stop.signal.aborted ? expect.anything() : null);
      expect((await zk.getMany(paths)).some(({ isOk }) => !isOk)).toBe(true);
      await undo(root);
      await zk.sync("/");
      expect(await Promise.all(paths.map(async (path) => (await zk.getText(path)).value))).toEqual(paths);
    }
  },
);
