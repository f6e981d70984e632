// The fields that 6aa2a61d added to stored records. Its own code writes them, and today's reads them.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import type * as client from "../../src/client/index.ts";
import { ZXID_ZERO } from "../../src/protocol/zxid.ts";
import type * as recipes from "../../src/recipes/index.ts";
import { openDataDirectory } from "../../src/storage/directory/data-directory.ts";
import { createNodeDisk } from "../../src/storage/node-disk.ts";
import * as setAside from "../../src/storage/set-aside/set-aside.ts";
import { startTestServer } from "../../src/testing/index.ts";
import { directoryWith } from "../support/cli/directories.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { extract } from "../support/release/extract.ts";
import { bundle } from "../support/repository/bundle.ts";
import { REPOSITORY } from "../support/repository/root.ts";
import { temporaryDirectory } from "../support/servers/test-server.ts";

const MODULES = ["client/index", "recipes/index", "storage/set-aside/set-aside"];
const THRESHOLDS = "dashboard-ui/pages/applications/thresholds.ts";
const root = temporaryDirectory("release");
let release: typeof client & typeof recipes & typeof setAside;

beforeAll(async () => {
  extract("6aa2a61d", ["src", "dashboard-ui", "tsconfig.json"], root);
  writeFileSync(
    join(root, "library.ts"),
    MODULES.map((name) => `export * from "./src/${name}.ts";`).join("\n"),
  );
  await bundle([join(root, "library.ts")], root);
  release = await import(join(root, "library.mjs"));
});
afterAll(() => rmSync(root, { recursive: true }));

it.each([{ isRestore: true }, { mayBeRestore: true }] as const)(
  "a set-aside marker with %j is read",
  async (cause) => {
    const disk = createNodeDisk();
    const files = {
      disk,
      directory: await openDataDirectory({ disk, dataDir: directoryWith({ "version-2": null }) }),
    };
    onTestFinished(() => files.directory.release());
    const name = "dropped.20270101T000000000Z";
    const drop = { state: "unknown", after: ZXID_ZERO, last: ZXID_ZERO, ...cause } as const;
    await new release.SetAside(files, name).mark(drop);
    expect(await new setAside.SetAside(files, name).readDrop("unknown")).toEqual(drop);
  },
);

it("the error of a job's previous run is shown while another machine runs it", async () => {
  await using server = await startTestServer();
  await using zk = await release.connect(server.connectString);
  await using broken = new release.ScheduledJob(zk, "/job", { identifier: "broken" });
  await using next = new release.ScheduledJob(zk, "/job", { identifier: "next" });
  const dueMs = Date.now() - 10_000;
  await expect(broken.run(dueMs, () => Promise.reject(new Error("out of paper")))).rejects.toThrow("paper");
  let shown = "";
  await next.run(dueMs + 1000, async () => {
    shown = (await runMenagerie(["apps", "--json", "--server", server.connectString])).out;
  });
  expect(shown).toMatch(/The previous run failed: [^"]*out of paper/);
});

it("the dashboard uses the thresholds that a browser has stored", async () => {
  const stored = new Map<string, string>();
  const localStorage = { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored) };
  vi.stubGlobal("window", { localStorage });
  onTestFinished(() => void vi.unstubAllGlobals());
  const load = async (checkout: string) => {
    const directory = directoryWith();
    await bundle([join(checkout, THRESHOLDS)], directory);
    return import(join(directory, "thresholds.mjs"));
  };
  const released = await load(root);
  released.saveThresholds({ waiting: "5m\n/jobs=1h", taken: "/jobs=2h", lastRun: "26h" });
  expect(stored.size).toBe(3);
  expect((await load(REPOSITORY)).thresholds.value).toEqual(released.thresholds.value);
});
