import { readFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { EXAMPLES, runExample } from "../../support/repository/examples.ts";
import { type ServerProcess, startServerProcess } from "../../support/servers/server-process.ts";

/** The output that the page shows for the example, which was recorded on our server. */
function documentedOutput(name: string): string {
  const page = readFileSync(new URL(`../../../docs/guides/examples/${name}.md`, import.meta.url), "utf8");
  return /<!-- begin output -->\n```\n([\s\S]*)```\n<!-- end output -->/.exec(page)![1]!;
}

describe("the examples print the same output on Apache 3.8 as on our server", () => {
  let server: ServerProcess;

  beforeAll(async () => {
    server = await startServerProcess("apache-3.8", { config: { tickTime: 500, maxClientCnxns: 0 } });
  });
  afterAll(() => server.dispose());

  it.each(Object.keys(EXAMPLES))("%s", async (name) => {
    const root = `127.0.0.1:${server.port}`;
    await using zk = await connect(root);
    await zk.create(`/${name}`);
    expect(await runExample(name, `${root}/${name}`)).toBe(documentedOutput(name));
  });
});
