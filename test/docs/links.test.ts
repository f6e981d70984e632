import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));

function pages(): string[] {
  const inDocs = (readdirSync(join(ROOT, "docs"), { recursive: true }) as string[]).map(
    (name) => `docs/${name}`,
  );
  return ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "CHANGELOG.md", ...inDocs].filter((name) =>
    name.endsWith(".md"),
  );
}

/** The anchors that GitHub generates. */
function anchorsOf(page: string): Set<string> {
  const headings = readFileSync(page, "utf8").matchAll(/^#+ (.+)$/gm);
  return new Set(
    [...headings].map(([, title]) =>
      title!
        .toLowerCase()
        .replace(/[^\p{L}\p{N} _-]/gu, "")
        .replace(/ /g, "-"),
    ),
  );
}

it("every link between pages resolves", () => {
  const broken: string[] = [];
  for (const page of pages()) {
    const text = readFileSync(join(ROOT, page), "utf8").replace(/^```.*?^```/gms, "");
    for (const [, target] of text.matchAll(/\]\(([^)\s]+)\)/g)) {
      if (/^[a-z]+:/.test(target!)) continue;
      const [path, anchor] = target!.split("#");
      const file = path === "" ? join(ROOT, page) : join(ROOT, dirname(page), path!);
      const leads = existsSync(file) && (anchor === undefined || anchorsOf(file).has(anchor));
      if (!leads) broken.push(`${page}: ${target}`);
    }
  }
  expect(broken).toEqual([]);
});

it("the README and the manual in the package link only to files that it contains, and to the internals", () => {
  const { files } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")) as { files: string[] };
  const covers = (entry: string, path: string) => `${path}/`.startsWith(`${entry}/`);
  const isPacked = (path: string) =>
    files.some((entry) => covers(entry, path)) && !files.some((entry) => covers(entry, `!${path}`));
  // These two describe a checkout, and link to its sources.
  const manual = pages()
    .map((page) => page.replaceAll("\\", "/"))
    .filter((page) => isPacked(page) && !["ARCHITECTURE.md", "CONTRIBUTING.md"].includes(page));
  expect(manual.length).toBeGreaterThan(50);
  expect(manual.filter((page) => covers("docs/internals", page))).toEqual([]);
  const broken = manual.flatMap((page) => {
    const text = readFileSync(join(ROOT, page), "utf8").replace(/^```.*?^```/gms, "");
    return [...text.matchAll(/\]\((?![a-z]+:)([^)\s#]+)/g)]
      .map(([, target]) => posix.join(posix.dirname(page), target!))
      .filter((target) => !isPacked(target) && !covers("docs/internals", target))
      .map((target) => `${page}: ${target}`);
  });
  expect(broken).toEqual([]);
});

it("every source file that a page names exists", () => {
  const files = ["src", "sim", "test", "bench", "reliability", "scripts", "examples", "dashboard-ui"].flatMap(
    (folder) =>
      (readdirSync(join(ROOT, folder), { recursive: true }) as string[]).map((name) => `/${folder}/${name}`),
  );
  const missing: string[] = [];
  for (const page of pages()) {
    const text = readFileSync(join(ROOT, page), "utf8").replace(/^```.*?^```/gms, "");
    for (const [, name] of text.matchAll(/`([\w./-]+\.ts)`/g)) {
      if (!files.some((file) => file.endsWith(`/${name}`))) missing.push(`${page}: ${name}`);
    }
  }
  expect(missing).toEqual([]);
});
