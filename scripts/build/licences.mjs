import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

/** Recognizes a full licence text by its disclaimer. The text must ship with the code; a link is not enough. */
const DISCLAIMER = /"?AS IS"?/i;

/** Writes the licence of each of the bundled `packages`. */
export async function writeLicences(packages, target) {
  const texts = new Map();
  for (const { directory, manifest } of packages) {
    const title = `${manifest.name} ${manifest.version} (${manifest.license})`;
    texts.set(title, (await licenceIn(directory)) ?? licenceOf(manifest));
  }
  const parts = [...texts]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([title, text]) => `${title}\n\n${text.trim()}\n`);
  const line = `\n${"-".repeat(80)}\n\n`;
  await writeFile(target, `Menagerie contains these packages, or parts of them.\n${line}${parts.join(line)}`);
}

async function licenceIn(directory) {
  const names = await readdir(directory);
  // Some packages keep their licence in a section of the README.
  for (const name of [/^(licen[cs]e|copying)/i, /^readme/i].flatMap((kind) =>
    names.filter((name) => kind.test(name)),
  )) {
    const text = await readFile(join(directory, name), "utf8");
    if (!DISCLAIMER.test(text)) continue;
    return /^readme/i.test(name) ? text.slice(text.search(/^#+ (the )?licen[cs]e\b/im)) : text;
  }
  return undefined;
}

/** Generates the MIT licence text for a package that names this licence but does not include it. */
function licenceOf({ name, license, author }) {
  const holder = typeof author === "string" ? author : author?.name;
  if (license !== "MIT" || holder === undefined)
    throw new Error(`the package ${name} has no licence text, which has to go with its code`);
  return `MIT License

Copyright (c) ${holder}

Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the "Software"), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all
copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE
SOFTWARE.`;
}
