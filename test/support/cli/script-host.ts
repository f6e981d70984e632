import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import type { HostFiles } from "../../../src/tools/apply/directory/ensemble-files.ts";
import { type EnsemblePlan, settingsOf } from "../../../src/tools/apply/directory/ensemble-plan.ts";
import { HostShell } from "../../../src/tools/apply/host-shell.ts";
import { hostScript } from "../../../src/tools/apply/script/host-script.ts";
import { temporaryDirectory } from "../servers/test-server.ts";

/** The programs that need root, systemd, a network or time. Those of interest add a line to `calls`. */
const STAND_INS: Readonly<Record<string, string>> = {
  // `ssh -G` only prints the configuration, and opens no connection.
  ssh: '[ "$1" != -G ] || exit 0; echo ssh >>"$ROOT/calls"; printf "a title without a line end"; exec sh',
  id: '[ "$*" != -u ] || exec echo 0; cat "$ROOT/uid"',
  sudo: "",
  getent: '[ "$*" = "group 999" ] || [ -e "$ROOT/uid" ]',
  stat: "echo 999",
  groupadd: 'echo groupadd "$@" >>"$ROOT/calls"',
  useradd: 'echo "$3" >"$ROOT/uid"',
  setpriv: 'shift 6; exec "$@"',
  timeout: '[ "$1" != -s ] || shift 2; shift; exec "$@"',
  systemctl: 'case $1 in restart) echo restart >>"$ROOT/calls" ;; esac',
  journalctl: "echo the last line",
  sync: '[ "$1" != "$CRASH_AT" ]',
  chown: "",
  findmnt: "",
  flock: "",
  sleep: "",
};
const HOSTS = [1, 2].map((id) => ({ id, name: `zk${id}.invalid` }));

/** A temporary folder as the root of a host with systemd, for the real host script and connection. */
export function scriptHost() {
  const root = temporaryDirectory("host");
  const shells: HostShell[] = [];
  onTestFinished(async () => {
    await Promise.all(shells.map((shell) => shell.close()));
    rmSync(root, { recursive: true });
  });
  const write = (name: string, text: string): void => {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text, { mode: 0o755 });
  };
  const program = (name: string, text: string): void => write(name, `#!/bin/sh\nROOT='${root}'\n${text}\n`);
  for (const [name, text] of Object.entries(STAND_INS)) program(`bin/${name}`, text);
  const setMenagerie = (text: string): void => program("opt/menagerie/bin/menagerie", text);
  setMenagerie("");
  for (const folder of ["run", "etc/systemd/system", "backups"])
    mkdirSync(join(root, folder), { recursive: true });

  return {
    root,
    write,
    setMenagerie,
    read: (name: string): string | undefined =>
      existsSync(join(root, name)) ? readFileSync(join(root, name), "utf8") : undefined,
    /** The connection of one run. */
    connect(changes: Partial<EnsemblePlan> = {}, variables: Record<string, string> = {}) {
      const shell = new HostShell(
        { PATH: `${root}/bin:${process.env.PATH}`, ...variables },
        60_000,
        async () => undefined,
      );
      const name = `--run=run ${shells.push(shell)}`;
      const plan = {
        ...settingsOf({}),
        directory: root,
        hosts: HOSTS,
        joining: [],
        origin: null,
        isAdopted: true,
        ...changes,
      };
      const script = hostScript(plan, HOSTS[0]!, plan.origin).replace(/\/(etc|opt|run)\//g, `${root}/$1/`);
      return {
        close: () => shell.close(),
        /** @param files their zoo.cfg gets the directories of this host */
        step(step: string, files: HostFiles = {}, ...options: string[]): Promise<string[]> {
          const settings = `dataDir=${root}/data\nbackup.to=${root}/backups\n${files["zoo.cfg"] ?? ""}`;
          return shell.run(HOSTS[0]!.name, { ...files, "zoo.cfg": settings, "install.sh": script }, [
            step,
            ...options,
            name,
          ]);
        },
      };
    },
  };
}
