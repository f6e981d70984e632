import { execFile } from "node:child_process";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { startTestServer } from "../../src/testing/index.ts";
import { startBrokenShop } from "../support/applications.ts";
import { directoryWith } from "../support/cli/directories.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { releasedCommand } from "../support/release/released-code.ts";
import { releasedSince } from "../support/release/releases.ts";

it.each(releasedSince("5f255831"))(
  "today's gauge file continues every series of the one from %s",
  async (commit) => {
    const command = await releasedCommand(commit);
    const server = await startTestServer();
    onTestFinished(() => server.close());
    await startBrokenShop(await server.connect(), "/shop");
    const file = join(directoryWith(), "shop.prom");
    const args = ["apps", "/shop", "--prometheus-file", file, "--server", server.connectString];
    const series = () => readFileSync(file, "utf8").match(/^menagerie_.*\}/gm)!;

    await new Promise((done) => execFile(process.execPath, [command, ...args], done));
    const [released, releasedText] = [series(), readFileSync(file, "utf8")];
    const releasedMode = statSync(file).mode;
    await runMenagerie(args);

    expect(released.join()).toContain("dead_letters");
    expect(readFileSync(file, "utf8")).not.toBe(releasedText);
    expect(series()).toEqual(expect.arrayContaining(released));
    // An exporter that runs as another user must still be able to read it.
    expect(statSync(file).mode & releasedMode).toBe(releasedMode);
  },
);
