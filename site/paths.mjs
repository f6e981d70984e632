import { join } from "node:path";

export const ROOT = join(import.meta.dirname, "..");

/** VitePress's source directory: copies of the Markdown files, under their paths in the repository, and the API pages. */
export const PAGES = join(import.meta.dirname, ".cache/pages");

export const OUTPUT = join(import.meta.dirname, "dist");

/** The folder of the API pages in `PAGES`. */
export const API = "docs/reference/api";

/** A README is the index page of its folder. */
export const sitePath = (path) => path.replace(/(^|\/)README\.md$/, "$1index.md");
