import { spawnSync } from "node:child_process";

/** The rights to create namespaces, mounts and network devices. A container has them only with `--privileged`. */
const DROPPED = "-sys_admin,-net_admin";
const LAUNCHER = ["setpriv", "--bounding-set", DROPPED, "--inh-caps", DROPPED];

/** A step's command without the privileges that it has not declared, so that it fails here if it would on GitHub. */
export function confined({ command, isPrivileged }) {
  // The launcher fails without root or Linux, where there is nothing to drop.
  const canDrop = () => spawnSync(LAUNCHER[0], [...LAUNCHER.slice(1), "true"]).status === 0;
  return !isPrivileged && canDrop() ? [...LAUNCHER, ...command] : command;
}
