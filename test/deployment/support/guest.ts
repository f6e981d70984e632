import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "../../support/free-port.ts";
import { spawnChild } from "../../support/processes/spawn-child.ts";
import { until } from "../../support/until.ts";
import { ROOTS } from "./files.ts";
import { DEADLINE_MS, run } from "./run.ts";

/** A Debian machine called `guest`, with systemd and cgroup v2. It can reach no network, and its disk is discarded. */
export class Guest {
  /** The operator's working directory on this machine. */
  readonly directory: string = mkdtempSync(join(tmpdir(), "guest-"));
  readonly #ports = new Map<number, number>();
  #qemu: ChildProcess | undefined;

  /** @param ports the guest's ports that {@link port} forwards */
  async start(ports: readonly number[]): Promise<void> {
    for (const port of [22, ...ports]) this.#ports.set(port, await freePort());
    await this.#configureSsh();
    const forwards = [...this.#ports].map(([inner, outer]) => `hostfwd=tcp:127.0.0.1:${outer}-:${inner}`);
    // Emulation also works where nested virtualisation does not.
    const flags = {
      accel: "tcg",
      cpu: "Westmere",
      // The guest's clock counts instructions, so its timeouts do not depend on the load of this machine.
      icount: "shift=0",
      m: "2G",
      display: "none",
      serial: "file:../console.log",
      kernel: "kernel",
      initrd: "initrd",
      append:
        "root=/dev/vda rw console=ttyS0 quiet mitigations=off norandmaps no_timer_check cryptomgr.notests",
      drive: "file=disk.img,format=raw,if=virtio,snapshot=on",
      nic: `user,model=virtio,restrict=on,${forwards}`,
    };
    const args = Object.entries(flags).flatMap(([name, value]) => [`-${name}`, value]);
    this.#qemu = spawnChild(["qemu-system-x86_64", "-nodefaults", ...args], { cwd: ROOTS, stdio: "inherit" });
    await this.#awaitBoot("");
  }

  /** The port of 127.0.0.1 that leads to one of the guest. */
  port(inner: number): number {
    return this.#ports.get(inner)!;
  }

  /** Runs a script as the operator on this machine, whose `ssh` and `scp` reach the guest. */
  operate(script: string, ...args: string[]): Promise<string> {
    const env = { PATH: `${this.directory}/bin:${process.env.PATH}`, HOME: this.directory };
    return run(["bash", "-ec", script, "-", ...args], { cwd: this.directory, env });
  }

  /** Runs a script as root in the guest. */
  run(script: string): Promise<string> {
    return this.operate('ssh guest "set -e; $1"', script);
  }

  async reboot(): Promise<void> {
    const before = await this.#bootId();
    // The guest waits for the end of the shared connection, which the reboot could leave half open.
    await this.run("(tail --pid=$PPID -f /dev/null; systemctl reboot) >/dev/null 2>&1 &");
    await this.operate("ssh -O exit guest");
    await this.#awaitBoot(before);
  }

  async stop(): Promise<void> {
    if (this.#qemu?.kill("SIGKILL")) await once(this.#qemu, "exit");
    rmSync(this.directory, { recursive: true, force: true });
  }

  #bootId(): Promise<string> {
    return this.operate("ssh -S none -o ServerAliveInterval=5 guest cat /proc/sys/kernel/random/boot_id");
  }

  async #awaitBoot(previousId: string): Promise<void> {
    await until("the guest has booted", async () => (await this.#bootId()) !== previousId, DEADLINE_MS, 1000);
    // All commands share one connection, because a login takes seconds.
    await this.operate("ssh -MNf -o ConnectTimeout=600 guest >/dev/null 2>&1");
  }

  async #configureSsh(): Promise<void> {
    const file = join(this.directory, "ssh_config");
    const settings = {
      HostName: "127.0.0.1",
      Port: this.port(22),
      User: "root",
      HostKeyAlias: "guest",
      IdentityFile: join(ROOTS, "key"),
      IdentitiesOnly: "yes",
      UserKnownHostsFile: join(ROOTS, "known_hosts"),
      UpdateHostKeys: "no",
      KexAlgorithms: "curve25519-sha256",
      BatchMode: "yes",
      ConnectTimeout: 10,
      ControlPath: join(this.directory, "control"),
    };
    writeFileSync(
      file,
      Object.entries(settings)
        .map(([key, value]) => `${key} "${value}"\n`)
        .join(""),
    );
    mkdirSync(join(this.directory, "bin"));
    for (const name of ["ssh", "scp"]) {
      const script = `#!/bin/sh\nexec ${await run(["which", name])} -F "${file}" "$@"\n`;
      writeFileSync(join(this.directory, "bin", name), script, { mode: 0o755 });
    }
  }
}
