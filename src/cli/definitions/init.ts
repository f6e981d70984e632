import type { InitFlags } from "../commands/init/init.ts";
import { defineCommand } from "../frame/definition.ts";
import { nonEmpty } from "../frame/values.ts";

/** `menagerie init HOST...` */
export const init = defineCommand<InitFlags>({
  name: "init",
  group: "run",
  summary: "write the configuration and certificates of a production ensemble or a single server",
  details:
    "It writes the shared zoo.cfg, two CAs and a folder for each host. `menagerie apply` then installs the hosts. The servers " +
    "have TLS on every port, an administrator, the dashboard, metrics, purging, scheduled backups and the authors in " +
    "history. The command contacts no host, and overwrites no setting. For hosts on this machine, such as localhost or " +
    "127.0.0.2, the files are used where they are.",
  args: [
    {
      syntax: "<hosts...>",
      description: "the names or addresses under which clients and servers reach the hosts",
    },
  ],
  flags: [
    {
      syntax: "--dir <directory>",
      description: "where to write the folders",
      default: "./ensemble",
      complete: "directory",
      parse: nonEmpty,
    },
    {
      syntax: "--add",
      description: "add hosts to the ensemble in --dir, with its settings and CAs",
      conflicts: ["dataDir", "backupTo", "ports"],
    },
    {
      syntax: "--data-dir <directory>",
      description: "the data directory on each host (default: /var/lib/zookeeper)",
      parse: nonEmpty,
    },
    {
      syntax: "--backup-to <location>",
      description:
        "a directory that all hosts share, or s3://bucket/prefix; required unless the hosts are on this machine, or zoo.cfg has backup.to",
      parse: nonEmpty,
    },
    {
      syntax: "--ports <list>",
      description:
        "the client, quorum, election, admin and metrics ports (default: 2281,2888,3888,8443,7443)",
    },
  ],
  examples: [
    "menagerie init zk1 zk2 zk3 --backup-to /mnt/shared/zookeeper",
    "menagerie init --add zk4",
    "menagerie init localhost --dir ./single",
  ],
  run: async (invocation) => (await import("../commands/init/init.ts")).init(invocation),
});
