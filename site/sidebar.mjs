// Derives the sidebars from the indexes of the manual and of the internals.

import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { ENTRY_POINTS } from "./api-pages.mjs";
import { API, PAGES } from "./paths.mjs";

const read = (page) => readFileSync(join(PAGES, page), "utf8");
const titleOf = (page) => /^# (.+)$/m.exec(read(page))[1].replaceAll("`", "");

function apiItems() {
  return ENTRY_POINTS.map(({ name, folder }) => item(name, `${API}/${folder}/index.md`, new Set()));
}

/** The pages of a folder, in the order in which its index page links to them. */
function folderItems(index, listed) {
  const folder = posix.dirname(index);
  const pages = [...read(index).matchAll(/\]\((?!\.\.)([^)#]+\.md)/g)].map(([, path]) =>
    posix.join(folder, path),
  );
  const items = [];
  // A subfolder's own index page lists the pages in it.
  const isListedBelow = (page) => {
    const subindex = posix.join(posix.dirname(page), "index.md");
    return subindex !== index && subindex !== page && pages.includes(subindex);
  };
  for (const page of pages) {
    if (!listed.has(page) && !isListedBelow(page)) items.push(item(titleOf(page), page, listed));
  }
  return items;
}

function item(text, page, listed) {
  listed.add(page);
  const items =
    page === `${API}.md` ? apiItems() : page.endsWith("/index.md") ? folderItems(page, listed) : [];
  return { text, link: `/${page}`, ...(items.length > 0 && { items, collapsed: true }) };
}

/** Headings become groups, and table rows that start with a link become entries. */
function sidebarOf(folder) {
  const lines = [...read(`${folder}/index.md`).matchAll(/^(#{2,3}) (.+)$|^\| \[(.+?)\]\(([^)#]+\.md)\)/gm)];
  const listed = new Set(lines.filter(([, hashes]) => !hashes).map((line) => posix.join(folder, line[4])));
  const parts = [];
  let group;
  for (const [, hashes, heading, text, path] of lines) {
    if (hashes === undefined) {
      const page = posix.join(folder, path);
      group.items.push(item(text.replaceAll("`", ""), page, listed));
    } else {
      // The theme expands the subgroup of the current page.
      group = { text: heading, items: [], ...(hashes === "###" && { collapsed: true }) };
      (hashes === "##" ? parts : parts.at(-1).items).push(group);
    }
  }
  return parts.filter(({ items }) => items.length > 0);
}

/** The sidebars, by the prefix of their pages' paths. */
export function sidebars() {
  const internals = sidebarOf("docs/internals");
  return {
    "/docs/internals/": internals,
    "/ARCHITECTURE": internals,
    "/CONTRIBUTING": internals,
    "/test/": internals,
    "/": sidebarOf("docs"),
  };
}
