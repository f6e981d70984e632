import { mkdirSync, mkdtempSync, readFileSync, readlinkSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Build, packedIn, ROOTS } from "./files.ts";
import { run } from "./run.ts";

/** A container whose command is running. */
export interface RunningContainer {
  /** The id of process 1 outside the container. */
  pid(): number;
  /** Like `docker exec`. */
  exec(script: string): Promise<string>;
  /** Signals process 1, and resolves with the output if it then exits with 0. */
  stop(signal: NodeJS.Signals): Promise<string>;
}

/** Builds images with buildah in a private store, and runs them without an engine or a network. They share volumes. */
export class Images {
  readonly #directory = mkdtempSync(join(tmpdir(), "images-"));

  /** Builds the Dockerfile of a package. No registry is needed, because Debian with Node.js replaces its base image. */
  async build(build: Build): Promise<void> {
    const file = join(packedIn(build), "package/deploy/Dockerfile");
    const base = /^FROM (\S+)/m.exec(readFileSync(file, "utf8"))![1]!;
    if (!(await this.#buildah("images", "--format", "{{.Name}}:{{.Tag}}")).includes(base)) {
      const container = await this.#buildah("from", "scratch");
      await this.#buildah("add", container, join(ROOTS, "base.tar"), "/");
      await this.#buildah("config", "--env", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", container);
      await this.#buildah("commit", "--rm", container, `docker.io/library/${base}`);
    }
    await this.#buildah(
      "bud",
      "--pull-never",
      "--file",
      file,
      "--tag",
      `menagerie:${build}`,
      packedIn(build),
    );
  }

  /** Starts a new container with the image's entry point, command, variables and volumes, and further `NAME=value`. */
  async start(build: Build, ...variables: string[]): Promise<RunningContainer> {
    const container = await this.#buildah("from", "--pull-never", `localhost/menagerie:${build}`);
    const root = await this.#buildah("mount", container);
    const { config } = JSON.parse(await this.#buildah("inspect", container)).OCIv1;
    const volumes = Object.keys(config.Volumes);
    for (const volume of volumes) mkdirSync(join(this.#directory, volume), { recursive: true });
    const pidFile = join(this.#directory, `${container}.pid`);
    const setup = `read -r pid _ </proc/self/stat; echo $pid >${pidFile}
      ip link set lo up
      echo 127.0.0.1 localhost >${root}/etc/hosts
      mount -t proc proc ${root}/proc
      for volume in ${volumes.join(" ")}; do mount --bind ${this.#directory}$volume ${root}$volume; done
      mount -t tmpfs tmpfs ${root}/dev
      cp -a /dev/{null,urandom,fd,stdin,stdout,stderr} ${root}/dev
      exec "$@"`;
    const enter = ["env", "-i", "-C", config.WorkingDir, ...config.Env, ...variables];
    const namespaces = ["--mount", "--net", "--pid"];
    const command = ["chroot", root, ...enter, ...config.Entrypoint, ...config.Cmd];
    const ended = run(["unshare", ...namespaces, "--kill-child", "bash", "-ec", setup, "-", ...command]);
    let isRunning = true;
    void ended.catch(() => {}).then(() => (isRunning = false));
    const pid = (): string => readFileSync(pidFile, "utf8").trim();
    return {
      pid: () => Number(pid()),
      async exec(script) {
        if (!isRunning) return ended;
        if (!readlinkSync(`/proc/${pid()}/root`).endsWith(root)) throw new Error("the container is starting");
        return run(["nsenter", ...namespaces, "--root", "--target", pid(), ...enter, "sh", "-ec", script]);
      },
      stop: (signal) => {
        if (isRunning) process.kill(Number(pid()), signal);
        return ended;
      },
    };
  }

  remove(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #buildah(...args: string[]): Promise<string> {
    const store = ["--root", join(this.#directory, "store"), "--runroot", join(this.#directory, "run")];
    return run(["buildah", ...store, "--storage-driver", "vfs", ...args], {
      env: { BUILDAH_ISOLATION: "chroot" },
    });
  }
}
