import { COMMIT, MENAGERIE_VERSION, ZOOKEEPER_VERSION } from "../../base/version.ts";
import { type CommandDefinition, defineCommand } from "../frame/definition.ts";
import { JSON_FLAG } from "../frame/flags.ts";
import { apply } from "./apply.ts";
import { apps } from "./apps.ts";
import { BACKUP_COMMANDS } from "./backup.ts";
import { completionCommand } from "./completion.ts";
import { COORDINATION_COMMANDS } from "./coordination.ts";
import { FILE_COMMANDS } from "./files.ts";
import { HISTORY_COMMAND_DEFINITIONS } from "./history.ts";
import { init } from "./init.ts";
import { leader } from "./leader.ts";
import { member } from "./member.ts";
import { migrate } from "./migrate.ts";
import { MONITOR_COMMANDS } from "./monitor.ts";
import { once } from "./once.ts";
import { proxy } from "./proxy.ts";
import { rollout } from "./rollout.ts";
import { rule } from "./rule.ts";
import { SECURITY_COMMANDS } from "./security.ts";
import { SERVER_COMMANDS } from "./servers.ts";
import { DATA_COMMANDS } from "./znodes/data.ts";

const version = defineCommand<{ json?: boolean }>({
  name: "version",
  group: "other",
  summary: "print the version",
  flags: [JSON_FLAG],
  examples: ["menagerie version"],
  async run({ flags, output }) {
    output.out(
      `${flags.json ? JSON.stringify({ version: MENAGERIE_VERSION, commit: COMMIT }) : VERSION_TEXT}\n`,
    );
    return 0;
  },
});

const VERSION_TEXT = `menagerie ${MENAGERIE_VERSION} (compatible with ZooKeeper ${ZOOKEEPER_VERSION}), commit ${COMMIT}`;

/** The `menagerie` program with all its commands. Within a group, help lists them in this order. */
export const PROGRAM: CommandDefinition = {
  name: "menagerie",
  summary: "ZooKeeper, rebuilt in TypeScript",
  version: VERSION_TEXT,
  examples: [
    "menagerie server --quickstart",
    "menagerie create -p /config/color blue",
    "menagerie get /config/color --server zk1:2181",
    "menagerie help get",
  ],
  subcommands: [
    ...DATA_COMMANDS,
    ...COORDINATION_COMMANDS,
    once,
    ...HISTORY_COMMAND_DEFINITIONS,
    ...SERVER_COMMANDS,
    init,
    apply,
    proxy,
    ...MONITOR_COMMANDS,
    apps,
    ...BACKUP_COMMANDS,
    leader,
    rollout,
    migrate,
    member,
    ...SECURITY_COMMANDS,
    rule,
    ...FILE_COMMANDS,
    completionCommand(() => PROGRAM),
    version,
  ],
};
