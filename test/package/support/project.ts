import { cp, mkdir, mkdtemp, realpath, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { run } from "./run.ts";

/** A user's project with the package installed. */
export class Project {
  readonly directory: string;

  private constructor(directory: string) {
    this.directory = directory;
  }

  static async create(): Promise<Project> {
    const project = new Project(await realpath(await mkdtemp(join(tmpdir(), "menagerie-project-"))));
    await project.write("package.json", '{ "name": "user-project", "version": "1.0.0" }\n');
    return project;
  }

  /** Installs a package, and resolves with npm's output. */
  install(source: string, node?: string): Promise<string> {
    return run("npm", ["install", source], { cwd: this.directory, ...(node !== undefined && { node }) });
  }

  async write(name: string, text: string): Promise<void> {
    const path = join(this.directory, name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text);
  }

  /** Copies a file or directory of this repository. */
  async copy(from: string, to: string): Promise<void> {
    await cp(from, join(this.directory, to), { recursive: true });
  }

  remove(): Promise<void> {
    return rm(this.directory, { recursive: true, force: true });
  }
}
