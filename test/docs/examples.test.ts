import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { emptyPlace } from "../../examples/example-context.ts";
import * as recipes from "../../src/recipes/index.ts";
import { startTestServer } from "../../src/testing/index.ts";
import { EXAMPLES, runExample } from "../support/repository/examples.ts";
import { docsPath, readDocs, withSection } from "../support/repository/generated-section.ts";

const source = (file: string): string =>
  readFileSync(new URL(`../../examples/${file}`, import.meta.url), "utf8");

const fenced = (language: string, text: string): string => `\`\`\`${language}\n${text}\`\`\`\n`;

async function outputOf(name: string): Promise<string> {
  await using zk = await startTestServer();
  return await runExample(name, zk.connectString);
}

// `npx vitest run test/docs/examples.test.ts -u` regenerates the sections.
describe("each example's page shows its current source and output", () => {
  it.each(Object.entries(EXAMPLES))("%s", async (name, files) => {
    const page = `guides/examples/${name}.md`;
    const program = files.map((file) => `\`examples/${file}\`\n\n${fenced("ts", source(file))}`).join("\n");
    const withProgram = withSection(readDocs(page), "program", program);
    const whole = withSection(withProgram, "output", fenced("", await outputOf(name)));
    await expect(whole).toMatchFileSnapshot(docsPath(page));
  });
});

const SERVICE_FILES = ["client", "work", "server"].map((name) => `fastify-service/${name}.ts`);

it("the guide to building a service shows the files that service-deployment.test.ts runs", async () => {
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

it("every example file belongs to a page, and every page to an example", () => {
  const shown = [...Object.values(EXAMPLES).flat(), ...SERVICE_FILES];
  const files = readdirSync(new URL("../../examples", import.meta.url), { recursive: true }) as string[];
  expect(files.filter((file) => file.endsWith(".ts") && file !== "example-context.ts").sort()).toEqual(
    [...shown].sort(),
  );
  expect(readdirSync(docsPath("guides/examples")).sort()).toEqual(
    ["README", ...Object.keys(EXAMPLES)].map((name) => `${name}.md`).sort(),
  );
});

it("the README lists every example", () => {
  const links = readDocs("guides/examples/README.md").matchAll(/\]\(([\w-]+)\.md\)/g);
  expect([...links].map(([, name]) => name)).toEqual(Object.keys(EXAMPLES));
});

it("the recipes that the pages name exist", () => {
  for (const name of Object.keys(EXAMPLES)) {
    const [beforeProgram] = readDocs(`guides/examples/${name}.md`).split("<!-- begin program -->") as [
      string,
    ];
    const introduction = beforeProgram.slice(0, beforeProgram.lastIndexOf("\n## "));
    const paragraph = introduction.trim().split("\n\n").at(-1)!;
    const recipeNames = [...paragraph.matchAll(/`([A-Z][A-Za-z]+)`/g)].map(([, recipe]) => recipe);
    if (name !== "master-worker") expect(recipeNames, name).not.toEqual([]);
    expect(Object.keys(recipes)).toEqual(expect.arrayContaining(recipeNames));
  }
});
