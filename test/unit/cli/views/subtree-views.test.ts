import { gzipSync } from "node:zlib";
import { expect, onTestFinished, test } from "vitest";
import { VERSIONS_NOTE } from "../../../../src/actions/versions-note.ts";
import { painter } from "../../../../src/cli/print/painter.ts";
import { decodeExport } from "../../../../src/cli/views/export-input.ts";
import { deleteFound, showFound } from "../../../../src/cli/views/find.ts";
import { runImport } from "../../../../src/cli/views/import.ts";
import { showUsage } from "../../../../src/cli/views/usage.ts";
import { actionWorld, NEVER_ABORTED } from "../../../support/clients/action-world.ts";

const world = actionWorld();

function view() {
  const [lines, values]: [string[], unknown[]] = [[], []];
  const out = (line: string) => void lines.push(line);
  const emit = (value: unknown) => void values.push(value);
  const context = {
    client: world.zk,
    out,
    err: out,
    emit,
    isJson: false,
    paint: painter(false, {}),
    signal: NEVER_ABORTED,
  };
  return { lines, values, context };
}

test.each([true, false])(
  "find prints the matches of all levels, and counts what it cannot read (terminal: %s)",
  async (isTerminal) => {
    const root = await world.plant("/a", "/a/b", "/a/b/c", "/secret");
    await world.protect(`${root}/secret`, "c");
    const { isTTY } = process.stdout;
    process.stdout.isTTY = isTerminal;
    onTestFinished(() => {
      process.stdout.isTTY = isTTY;
    });
    const { lines, values, context } = view();
    await showFound(root, {}, context);
    expect(lines).toEqual(expect.arrayContaining(["/a", "/a/b", "/a/b/c"].map((path) => root + path)));
    expect(values.at(-1)).toMatchObject({ unreadable: { count: 1 } });
  },
);

test("a deletion reports the matches that changed during its prompt", async () => {
  const root = await world.plant("/x1", "/x2", "/x3");
  const { lines, values, context } = view();
  const prompt = () => world.zk.set(`${root}/x2`, "new").then(() => "y");
  await deleteFound(root, { names: ["x*"] }, {}, { ...context, prompt, deferTermination() {} });
  expect(lines).toContain("Skipped 1 znode that changed after the search.");
  expect(values.at(-1)).toMatchObject({ selected: 3, deleted: 2, changed: 1 });
});

test("du closes the inner level before the outer one", async () => {
  const root = await world.plant("/a", "/a/x", "/a/x/1", "/a/y", "/a/z", "/b", "/c");
  const { lines, context } = view();
  await showUsage(root, { levels: 2, top: 1 }, context);
  expect(lines.slice(1, 6).map((line) => line.slice(22))).toEqual([
    root,
    `  ${root}/a`,
    `    ${root}/a/x`,
    "    (other children)",
    "  (other children)",
  ]);
});

test.each([
  ["x", ["prompt", "defer"]],
  ["none", []],
])("a deletion of the name %s takes the steps %j", async (name, expected) => {
  const steps: string[] = [];
  const prompt = async () => {
    steps.push("prompt");
    return "y";
  };
  await deleteFound(
    await world.plant("/x"),
    { names: [name] },
    {},
    { ...view().context, prompt, deferTermination: () => steps.push("defer") },
  );
  expect(steps).toEqual(expected);
});

test("an import reports only the warnings that apply, and that it has pruned nothing", async () => {
  const { lines, context } = view();
  const znodes = [
    { path: "", data: "", counter: 0 },
    { path: "/n0000000000", data: "é" },
  ];
  const exported = decodeExport(
    gzipSync(JSON.stringify({ format: "menagerie-znodes/1", root: "/", znodes })),
    "file",
    context.err,
  );
  const jobs = expect.stringContaining("will run again");
  const request = { root: await world.plant(), prunes: true, sourceWarnings: ["odd"] };
  expect(await runImport("import", exported, request, context)).toMatchObject({ warnings: ["odd", jobs] });
  expect(lines).toEqual([
    "odd",
    jobs,
    expect.stringContaining("1 created, 0 updated, 0 deleted"),
    `Note: ${VERSIONS_NOTE}.`,
  ]);
});
