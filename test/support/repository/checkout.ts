import { execFile } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { freePort } from "../free-port.ts";
import { searchForSecrets } from "../security/secret-search.ts";

const ROOT = join(dirname(fileURLToPath(import.meta.url)), "..", "..", "..");

/** A program's result. */
export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A copy of the scripts, the sample configuration and the build in a temporary directory. Tests may modify it. */
export class Checkout {
  readonly root: string;

  private constructor(root: string) {
    this.root = root;
  }

  static async create(): Promise<Checkout> {
    const root = mkdtempSync(join(tmpdir(), "menagerie-checkout-"));
    for (const directory of ["bin", "conf", "dist"])
      cpSync(join(ROOT, directory), join(root, directory), { recursive: true });
    return new Checkout(root);
  }

  path(...parts: readonly string[]): string {
    return join(this.root, ...parts);
  }

  write(name: string, text: string): string {
    const path = this.path(name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return path;
  }

  read(name: string): string {
    return readFileSync(this.path(name), "utf8");
  }

  rename(from: string, to: string): void {
    renameSync(this.path(from), this.path(to));
  }

  remove(name = ""): void {
    const logs = this.path("logs");
    if (name === "" && existsSync(logs) && statSync(logs).isDirectory()) {
      for (const file of readdirSync(logs, { withFileTypes: true }))
        if (file.isFile()) searchForSecrets("the log of a server", readFileSync(join(logs, file.name)));
    }
    rmSync(this.path(name), { recursive: true, force: true });
  }

  /** Runs a script or program to completion, by default in the checkout. It inherits only PATH from our environment. */
  run(
    program: string,
    args: readonly string[],
    variables: Readonly<Record<string, string>> = {},
    cwd: string = this.root,
  ): Promise<CommandResult> {
    const env = { PATH: process.env.PATH ?? "", HOME: this.root, USER: "zk", HOSTNAME: "host", ...variables };
    return new Promise((resolve) => {
      execFile(program, args, { env, cwd, timeout: 25_000 }, (error, stdout, stderr) => {
        const code = error === null ? 0 : typeof error.code === "number" ? error.code : -1;
        resolve({ code, stdout, stderr });
      });
    });
  }
}

export { freePort };
