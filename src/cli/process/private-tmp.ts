import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import type { Config } from "../../config/config.ts";

/** A warning if the data is in a directory that systemd's `PrivateTmp` deletes when the service stops. */
export function privateTmpWarning(
  { dataDir, dataLogDir }: Pick<Config["files"], "dataDir" | "dataLogDir">,
  readMounts: () => string = mountTable,
): string | undefined {
  const directory = [dataDir, dataLogDir].find((path) => /^(\/var)?\/tmp(\/|$)/.test(resolve(path)));
  if (directory === undefined || !/\/systemd-private-\S+ (\/var)?\/tmp /.test(readMounts())) return undefined;
  return (
    `systemd will DELETE ${directory} when this service stops, because its unit has PrivateTmp=true. ` +
    "Take a backup now, and move the data to a directory such as /var/lib/zookeeper"
  );
}

function mountTable(): string {
  try {
    return readFileSync("/proc/self/mountinfo", "utf8");
  } catch {
    return "";
  }
}
