import { execFile } from "node:child_process";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { readPage } from "../../docs/commands/pages.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

interface Result {
  readonly code: number;
  readonly text: string;
}

export const BACKUPS = "/mnt/shared/zookeeper";
const DEADLINE_MS = 120_000;

/** The machines of site.sh, for one test. */
export class Site {
  readonly directory = temporaryDirectory("site");
  /** The znodes whose creation was acknowledged. */
  readonly #written: string[] = [];

  static async start(...hosts: string[]): Promise<Site> {
    const site = new Site();
    onTestFinished(async () => void (await site.control("down")));
    await site.control("up");
    await site.control("boot", ...hosts);
    return site;
  }

  /** Runs a command of site.sh that must succeed. */
  async control(...args: string[]): Promise<string> {
    return outputOf(await this.#run(args));
  }

  /** Runs a line as the operator, with admin.env loaded. */
  try(line: string): Promise<Result> {
    return this.#run([
      "operator",
      `set -e; password=s3cr3t; [ ! -e ensemble/admin.env ] || . ensemble/admin.env; ${line}`,
    ]);
  }

  async operator(line: string): Promise<string> {
    return outputOf(await this.try(line));
  }

  root(host: string, line: string): Promise<string> {
    return this.control("root", host, line);
  }

  apply(flags = ""): Promise<string> {
    return this.operator(applyLine(flags));
  }

  /** Runs the commands of a guide's section. */
  follow(guide: string, heading: string): Promise<string> {
    const section = readPage(`docs/guides/${guide}.md`).split(`## ${heading}\n`)[1]!;
    const commands = /```sh\n(.*?)```/s.exec(section)![1]!;
    return this.operator(commands.replace(/^menagerie apply(.*)/gm, (_, flags) => applyLine(flags)));
  }

  /** Resolves with the output of an `apply` that must stop. */
  async stoppedApply(flags = ""): Promise<string> {
    const { code, text } = await this.try(applyLine(flags));
    expect(code, text).toBe(1);
    return text;
  }

  /** Kills `apply` as it sends a host its nth step that changes something. The host still gets that step. */
  async interruptApply(flags: string, nth: number, steps = "install|certificates|commit"): Promise<string> {
    const ssh = `#!/bin/bash
exec /usr/bin/ssh "$@" < <(while IFS= read -r line; do
  if [[ $line =~ ^sh.install.sh.(${steps}) ]] && echo >>steps && [ $(wc -l <steps) = ${nth} ]; then last=yes; fi
  if [[ $last && $line == *"} </dev/null" ]]; then kill -KILL $PPID; fi
  printf "%s\\n" "$line"
done)`;
    const { code, text } = await this.try(
      `mkdir -p bin; rm -f steps; echo '${ssh}' >bin/ssh; chmod +x bin/ssh; PATH=~/bin:$PATH ${applyLine(flags)}; exit`,
    );
    expect(code, text).toBe(137);
    return text;
  }

  eventually(line: string): Promise<string> {
    return until(line, async () => `${await this.operator(line)}\n`, DEADLINE_MS, 500);
  }

  /** Whether the servers accept the certificate in a folder of the operator. */
  async connects(folder: string): Promise<boolean> {
    return (
      (await this.try(`menagerie status --ca ${folder}/truststore.pem --cert ${folder}/keystore.pem`))
        .code === 0
    );
  }

  /** Waits until the encrypted backups have a znode. */
  async awaitBackup(host: string, path: string): Promise<void> {
    const restore = `menagerie restore ${BACKUPS} --password-file /etc/zookeeper/backup.password --data-dir copy`;
    await this.eventually(
      `ssh ${host} sudo -S -u zookeeper sh -ec "'cd /tmp; rm -rf copy; ${restore}; grep -rq ${path} copy'" <<<s3cr3t`,
    );
  }

  /** How often each host's server has been started. */
  starts(hosts: readonly string[]): Promise<number[]> {
    return Promise.all(hosts.map(async (host) => Number(await this.root(host, "wc -l </var/log/starts"))));
  }

  /** Expects one ensemble of these voters, with all the data and equal settings, that survives the loss of its leader. */
  async expectEnsemble(hosts: readonly string[], ...settings: string[]): Promise<void> {
    const status = JSON.parse(await this.eventually("menagerie status --cluster --json"));
    const members: { address: string; role: string }[] = status.members;
    expect(members.map(({ address }) => address)).toEqual(hosts.map((host) => `${host}:2281`));
    expect(members.map(({ role }) => role).sort()).toEqual([
      ...hosts.slice(1).map(() => "follower"),
      "leader",
    ]);
    expect(JSON.stringify(status.findings)).not.toMatch(/-differ|reload/);
    const configs: string[] = [];
    for (const host of hosts) {
      const listing = await this.operator(
        `printf 'sync /\\nls /\\n' | MENAGERIE_ZKCLI=true MENAGERIE_SERVER=${host}:2281 zkCli`,
      );
      expect(listing.match(/job\d+/g)?.sort() ?? []).toEqual(expect.arrayContaining(this.#written));
      configs.push(
        await this.root(host, "grep -v -e ^dynamicConfigFile -e Password= /etc/zookeeper/zoo.cfg | sort"),
      );
    }
    for (const [at, config] of configs.entries())
      expect(config, `zoo.cfg of ${hosts[at]}, compared with ${hosts[0]}`).toBe(configs[0]);
    expect(configs[0]!.split("\n")).toEqual(expect.arrayContaining(settings));
    const leader = hosts[members.findIndex(({ role }) => role === "leader")]!;
    const survivors = hosts
      .filter((host) => host !== leader || hosts.length === 1)
      .map((host) => `${host}:2281`);
    if (hosts.length > 1) await this.control("off", leader);
    this.#written.push(
      /job\d+/.exec(await this.eventually(`menagerie create --sequential /job --server ${survivors}`))![0],
    );
    if (hosts.length > 1) await this.control("boot", leader);
    await this.eventually("menagerie status --cluster");
  }

  #run(args: readonly string[]): Promise<Result> {
    const env = { ...process.env, NODE: process.execPath };
    return new Promise((resolve) => {
      execFile(
        "bash",
        [join(import.meta.dirname, "site.sh"), this.directory, ...args],
        { env },
        (error, out, err) =>
          resolve({ code: error === null ? 0 : Number(error.code ?? -1), text: out + err }),
      ).stdin!.end();
    });
  }
}

function applyLine(flags: string): string {
  return `menagerie apply --yes --settle 0 ${flags} <<<$password`;
}

function outputOf({ code, text }: Result): string {
  expect(code, text).toBe(0);
  expect(text).not.toContain("s3cr3t");
  return text;
}
