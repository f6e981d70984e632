import { spawnSync } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { CONFIG_FILE, EXTRA_FILES } from "./directory/ensemble-plan.ts";

/** The Git history of the operator's files. It is only read, and as it was when the run began. */
export class GitCheckout {
  readonly head: string;
  readonly #directory: string;

  private constructor(directory: string, head: string) {
    this.#directory = directory;
    this.head = head;
  }

  static at(directory: string): GitCheckout | undefined {
    // On a Mac without Git, that command opens an installer, so it runs only in a repository.
    for (let folder = realpathSync(directory); !existsSync(join(folder, ".git")); folder = dirname(folder))
      if (folder === dirname(folder)) return undefined;
    const [head] = git(directory, "rev-parse", "HEAD", `HEAD:./${CONFIG_FILE}`)?.split("\n") ?? [];
    return head === undefined ? undefined : new GitCheckout(directory, head);
  }

  get isShallow(): boolean {
    return this.#lines("rev-parse", "--is-shallow-repository")[0] === "true";
  }

  trackedFiles(): string[] {
    return this.#lines("ls-files", "--", CONFIG_FILE, EXTRA_FILES);
  }

  contains(commit: string): boolean {
    return git(this.#directory, "merge-base", "--is-ancestor", commit, this.head) !== undefined;
  }

  /** The commits that have changed the files, newest first. With `first`, the list ends with that commit. */
  changes(first?: string): string[] {
    // By default, Git leaves out a merged branch that has both a change and its revert.
    const range = ["--full-history", "--topo-order", this.head, ...(first ? [`^${first}`] : [])];
    return this.#lines("rev-list", ...range, "--", CONFIG_FILE, EXTRA_FILES).concat(first ?? []);
  }

  configAt(commit: string): string {
    return git(this.#directory, "cat-file", "blob", `${commit}:./${CONFIG_FILE}`) ?? "";
  }

  #lines(...args: string[]): string[] {
    return git(this.#directory, ...args)?.match(/.+/g) ?? [];
  }
}

/** Undefined if Git fails, or is not installed. */
function git(cwd: string, ...args: string[]): string | undefined {
  const { status, stdout } = spawnSync("git", args, { cwd, encoding: "latin1", maxBuffer: Infinity });
  return status === 0 ? stdout : undefined;
}
