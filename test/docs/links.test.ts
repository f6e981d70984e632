import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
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

/** As GitHub makes them. */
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

it("every link from page to page leads somewhere", () => {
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

it("every source file that a page names is there", () => {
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
