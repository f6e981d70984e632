import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";

/** The non-generated programs of the README and the manual below `root` in one language, by page and number. */
export async function manualPrograms(root: string, language: "js" | "ts"): Promise<Map<string, string>> {
  const manual = (await readdir(join(root, "docs"), { recursive: true })).map((name) => join("docs", name));
  const found = new Map<string, string>();
  for (const page of ["README.md", ...manual.filter((name) => name.endsWith(".md"))].sort()) {
    const text = await readFile(join(root, page), "utf8");
    // Generated sections show files that other tests run.
    const source = language === "ts" ? text.replaceAll(/<!-- begin (.+?) -->.*?<!-- end \1 -->/gs, "") : text;
    const blocks = source.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\`$`, "gms"));
    for (const [i, [, program]] of [...blocks].entries()) {
      found.set(`${page.replaceAll(/[\\/]/g, "-")}-${language}-${i + 1}.m${language}`, program!);
    }
  }
  return found;
}
