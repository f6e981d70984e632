import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { emptyPlace } from "../../examples/example-context.ts";
import { startTestServer } from "../../src/testing/index.ts";
import { EXAMPLES, outputFileOf, runExample } from "../support/repository/examples.ts";
import { docsPath, readDocs, tableRows, withSection } from "../support/repository/generated-section.ts";

const source = (file: string): string =>
  readFileSync(new URL(`../../examples/${file}`, import.meta.url), "utf8");

const fenced = (language: string, text: string): string => `\`\`\`${language}\n${text}\`\`\`\n`;

async function outputOf(name: string): Promise<string> {
  await using zk = await startTestServer();
  return await runExample(name, zk.connectString);
}

// `npx vitest run test/docs/examples.test.ts -u` records the output, and regenerates the guide's sections.
describe("each example prints its recorded output", () => {
  it.each(Object.keys(EXAMPLES))("%s", async (name) => {
    await expect(await outputOf(name)).toMatchFileSnapshot(outputFileOf(name));
  });
});

const SERVICE_FILES = ["client", "work", "server"].map((name) => `fastify-service/${name}.ts`);

it("the guide to building a service shows the files that service-deployment.full.test.ts runs", async () => {
  const page = "guides/service.md";
  const whole = SERVICE_FILES.reduce(
    (text, file) => withSection(text, file, fenced("ts", source(file))),
    readDocs(page),
  );
  await expect(whole).toMatchFileSnapshot(docsPath(page));
});

describe("an example can be rerun on the same server, with the same output", () => {
  it.each(Object.keys(EXAMPLES))("%s", async (name) => {
    await using zk = await startTestServer();
    const runOnce = async () => runExample(name, await emptyPlace(zk.connectString, name));
    const first = await runOnce();
    expect(await runOnce()).toBe(first);
  });
});

it("every example file belongs to an example that the tests run", () => {
  const shown = [...Object.values(EXAMPLES).flat(), ...SERVICE_FILES];
  const files = readdirSync(new URL("../../examples", import.meta.url), { recursive: true }) as string[];
  expect(files.filter((file) => file.endsWith(".ts") && file !== "example-context.ts").sort()).toEqual(
    [...shown].sort(),
  );
});

it("the index lists every example", () => {
  const names = tableRows(readDocs("guides/examples.md")).map(([name]) => name!.replaceAll("`", ""));
  expect(names).toEqual(Object.keys(EXAMPLES));
});
