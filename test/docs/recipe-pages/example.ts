import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { installPackage } from "../../support/repository/bundle.ts";

/** What the pages' programs connect to. */
const ADDRESS = "127.0.0.1:2181";

/** The programs of several pages, which run as written against the build and a test server. */
export class Examples implements Disposable {
  readonly #directory = mkdtempSync(join(tmpdir(), "menagerie-pages-"));

  async build(programs: Readonly<Record<string, string>>, server: string): Promise<void> {
    installPackage(this.#directory);
    for (const [name, program] of Object.entries(programs)) {
      if (!program.includes(ADDRESS))
        throw new Error(`the program of ${name} does not connect to ${ADDRESS}`);
      writeFileSync(join(this.#directory, `${name}.mjs`), program.replaceAll(ADDRESS, server));
    }
  }

  /** Returns its output once it exits. @throws if it fails */
  async run(name: string): Promise<string> {
    const { stdout, stderr } = await promisify(execFile)(process.execPath, [
      join(this.#directory, `${name}.mjs`),
    ]);
    if (stderr !== "") throw new Error(`${name} writes to stderr: ${stderr}`);
    return stdout;
  }

  [Symbol.dispose](): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

/** A page's first code block in this language, without its fence. "" selects the first block without a language. */
export function blockOf(page: string, language: string): string {
  const blocks = [...page.matchAll(/^```(\w*)\n([\s\S]*?)^```$/gm)];
  const found = blocks.find(([, name]) => name === language);
  if (found === undefined) throw new Error(`there is no block of the kind "${language}"`);
  return found[2]!;
}

export function readPage(name: string): string {
  return readFileSync(new URL(`../../../docs/reference/recipes/${name}.md`, import.meta.url), "utf8");
}
