// Copies the Markdown of the repository into VitePress's source directory.

import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { PAGES, ROOT, sitePath } from "./paths.mjs";

/** Code comes first, so that text in it that looks like a link stays as it is. */
const CODE_OR_LINK =
  /^```.*?^```|`[^`]*`|\[((?:`[^`]*`|[^\][`])*)\]\((?![a-z]+:|#)([^)\s#]+)(#[^)\s]*)?\)/gms;

/** Points links at index pages. A link to a file that only a checkout has, such as a source file, becomes text. */
function withSiteLinks(page, text, published) {
  return text.replace(CODE_OR_LINK, (match, label, target, anchor = "") => {
    if (target === undefined) return match;
    const resolve = (path) => posix.join(posix.dirname(page), path);
    const found = [target, posix.join(target, "README.md")].find((path) => published.has(resolve(path)));
    if (found !== undefined) return `[${label}](${sitePath(found)}${anchor})`;
    return existsSync(join(ROOT, resolve(target))) ? label : match;
  });
}

export function copyManual() {
  rmSync(PAGES, { recursive: true, force: true });
  const inDocs = readdirSync(join(ROOT, "docs"), { recursive: true })
    .map((name) => `docs/${name.replaceAll("\\", "/")}`)
    .filter((path) => posix.extname(path) !== "");
  const { files } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
  const published = new Set([...files.filter((path) => path.endsWith(".md")), ...inDocs]);
  for (const path of published) {
    const source = join(ROOT, path);
    const copy = join(PAGES, sitePath(path));
    mkdirSync(dirname(copy), { recursive: true });
    if (path.endsWith(".md")) {
      writeFileSync(copy, withSiteLinks(path, readFileSync(source, "utf8"), published));
    } else {
      // Vite bundles the images that pages embed, but publishes linked files only from public/.
      cpSync(source, copy);
      cpSync(source, join(PAGES, "public", path));
    }
  }
  cpSync(join(ROOT, "dashboard-ui/icon.svg"), join(PAGES, "public/icon.svg"));
}
