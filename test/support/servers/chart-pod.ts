import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { REPOSITORY } from "../repository/root.ts";
import { temporaryDirectory } from "./test-server.ts";

export const SCRIPTS = "deploy/helm/menagerie/scripts";

/** The chart's scripts, with the mounts of a pod moved into a temporary directory. */
export function pod() {
  const root = temporaryDirectory("chart");
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const write = (name: string, text = ""): void => {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text, { mode: 0o700 });
  };
  /** Mounts the scripts of a checkout, as an upgrade or a rollback does. */
  const install = (checkout = REPOSITORY): void => {
    for (const name of readdirSync(join(checkout, SCRIPTS))) {
      const text = readFileSync(join(checkout, SCRIPTS, name), "utf8");
      write(`chart/${name}`, text.replace(/(?<![\w/])\/(chart|conf|data|secrets)\b/g, `${root}/$1`));
    }
  };
  install();
  for (const name of ["chart/zoo.cfg", "conf/zoo.cfg", "secrets/auth/admin-password"]) write(name, "x");
  write("secrets/auth/quorum-password", "x");
  const env = {
    PATH: `${root}/bin:${dirname(process.execPath)}:${process.env.PATH}`,
    POD_NAME: "zk-0",
    MEMBER_ADDRESS: "",
    MENAGERIE_SERVER: "zk-0:2181",
    BOOTSTRAP_UNTIL: "",
    RESTORE_AT: "",
    RESTORE_BRANCH: "",
    RESTORE_SESSIONS: "end",
    RESTORE_ENDPOINT: "",
  };
  const run = (script: string, variables = {}) =>
    spawnSync("bash", [join(root, "chart", script)], { env: { ...env, ...variables } }).status;
  return { root, write, install, run, has: (name: string) => existsSync(join(root, name)) };
}
