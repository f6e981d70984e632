import { hostAndPort, isLoopback } from "../../../base/hosts.ts";
import { shellWords } from "../../../base/shell-words.ts";
import { escapeValue } from "../../../config/properties.ts";
import { FILE_BYTES_MAX } from "../directory/ensemble-files.ts";
import { AUTHORITIES, type EnsemblePlan, type PlannedServer, pathsOf } from "../directory/ensemble-plan.ts";
import { revocationSetting } from "../directory/server-files.ts";
import check from "./check.sh";
import common from "./common.sh";
import folder from "./folder.sh";
import install from "./install.sh";
import local from "./local.sh";
import lock from "./lock.sh";
import main from "./main.sh";
import show from "./show.sh";
import systemd from "./systemd.sh";

const PARTS: Readonly<Record<string, string>> = {
  check,
  common,
  folder,
  install,
  local,
  lock,
  show,
  systemd,
};

/**
 * The one script that changes a host. It runs in a folder with the new files. Each step of `apply` can be repeated,
 * and needs only commands that the last release has too, because a host can still run it during an upgrade.
 *
 * @param origin what a server without data starts from. With null, it neither votes nor serves until a leader has sent
 *   it the data.
 */
export function hostScript(
  plan: EnsemblePlan,
  host: PlannedServer,
  origin: EnsemblePlan["origin"],
  timeoutSeconds = 300,
): string {
  const { configDir } = pathsOf(plan, host);
  const lists = AUTHORITIES.map((authority) => revocationSetting(configDir, authority));
  const peers = plan.hosts.filter(({ id }) => id !== host.id);
  const addresses = peers.map(({ name }) => hostAndPort(name, plan.ports.client));
  const adminUrls = peers.map(({ name }) => `https://${hostAndPort(name, plan.ports.admin)}`);
  const parameters = Object.entries({
    id: host.id,
    system: isLoopback(host.name) ? "local" : "systemd",
    origin: origin ?? "leader",
    seconds: Math.ceil(timeoutSeconds),
    config: configDir,
    // zoo.cfg has escapes for non-ASCII characters, which a local ensemble's directory may have in its path.
    config_written: escapeValue(configDir),
    home: isLoopback(host.name) ? plan.directory : "",
    home_written: isLoopback(host.name) ? escapeValue(plan.directory) : "",
    file_bytes_max: FILE_BYTES_MAX,
    peers: addresses.join(),
    admin_urls: adminUrls.join(),
    list_settings: lists.join("\n"),
    restore_from: (origin === "backup" && plan.restore?.from) || "",
    restore_branch: (origin === "backup" && plan.restore?.branch) || "",
    restore_sessions: origin === "backup" && plan.restore?.endsSessions ? "end" : "keep",
    seen_change: plan.changeMs ?? 0,
  }).map(([name, value]) => `${name}=${shellWords(String(value))}\n`);
  // A host's folder has a single script.
  return main.replace(/^ *\. \.\/(\w+)\.sh$/gm, (_, name: string) =>
    name === "parameters" ? parameters.join("") : PARTS[name]!,
  );
}
