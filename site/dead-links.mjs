// VitePress does not check anchors or links to files other than pages, so this checks the HTML that it wrote.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const ORIGIN = "http://site.invalid";

const valuesOf = (html, attribute) =>
  [...html.matchAll(new RegExp(`<[^<>]* (?:${attribute})="([^"]*)"`, "g"))].map(([, value]) => value);

/** Returns `page: link` for every link in the site whose file or anchor does not exist. */
export function deadLinks(directory, base) {
  const pages = new Map();
  for (const name of readdirSync(directory, { recursive: true }).filter((each) => each.endsWith(".html"))) {
    const html = readFileSync(join(directory, name), "utf8");
    pages.set(name.replaceAll("\\", "/"), {
      ids: new Set(valuesOf(html, "id")),
      links: new Set(valuesOf(html, "href|src")),
    });
  }
  const resolves = ({ origin, pathname, hash }) => {
    if (origin !== ORIGIN) return true;
    if (!pathname.startsWith(base)) return false;
    const path = decodeURIComponent(pathname.replace(/\/$/, "/index.html").slice(base.length));
    if (!pages.has(path)) return existsSync(join(directory, path));
    return hash === "" || pages.get(path).ids.has(decodeURIComponent(hash.slice(1)));
  };
  // The body of the 404 page is rendered in the browser.
  return [...pages].flatMap(([page, { links }]) =>
    [...links]
      .filter((link) => !resolves(new URL(link, ORIGIN + base + page)))
      .map((link) => `${page}: ${link}`),
  );
}
