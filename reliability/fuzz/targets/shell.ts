// Lines of the shell, which run against a server in this process.

import { isHistorical } from "../../../src/cli/commands/history/usage.ts";
import { CliError } from "../../../src/cli/frame/cli-error.ts";
import { painter } from "../../../src/cli/print/painter.ts";
import { commandNamed } from "../../../src/cli/shell/command-table.ts";
import { parseOptions } from "../../../src/cli/shell/parsing/option-parser.ts";
import { takeJson } from "../../../src/cli/shell/parsing/program-arguments.ts";
import { tokenize } from "../../../src/cli/shell/parsing/tokenize.ts";
import { COMMAND_NAMES, Shell } from "../../../src/cli/shell/shell.ts";
import { complete } from "../../../src/cli/shell/terminal/completion.ts";
import { connectLazily } from "../../../src/client/connect.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { type Target, texts } from "../target.ts";

const LINES_MAX = 8;

const SEEDS = texts(
  `create -s -e /a/n "two words" world:anyone:cdrwa,ip:10.0.0.0/8:r\ncreate -t 5000 /a/t\ncreate -c /a/c`,
  "get -s -w -x /a\nset -s -v -1 -b /a aGk=\nget -b /a --json\nstat -w /a\nsync /a",
  "ls -s -w -R /a\nls2 /a true\ngetEphemerals /a\ngetAllChildrenNumber /a",
  "addauth digest user:secret\nsetAcl -s -R -v -1 /a auth::cdrwa\ngetAcl -s /a\nwhoami",
  "setquota -n 10 /a\nsetquota -B 100000 /a\nlistquota /a\ndelquota -n /a\ndelquota /a",
  "addWatch -m PERSISTENT /a\nprintwatches on\nremovewatches /a -a -l",
  "delete -v 0 /a/b\ndeleteall /a -b 10\nrmr /a",
  "find /zookeeper -name *o?f* -data x -L 2 -e\ntree -s -L 2 /a\ndu -L 1 /a",
  "version\nredo 0\n'redo' 0x1\nhistory\nhelp get",
  "close\nconnect localhost:2181,[::1]:2182/a\nquit",
  "config -c -s\nreconfig -v 100000000 -add 4=host:2888:3888;2181 -remove 3",
  "get /a --at 0x3\nhistory /a -R --last 2 --from 0x1 --to 0x5",
  "diff --from 0x2 --to 0x4 /a\nundo 0x3 /a --dry-run",
  "tree /a --at 2020-01-02T03:04:05Z\nls /a --at 10h",
  "export /a file\nimport file /b -f -n\ndiff /a file -d\nwatch -1 -n 2 /a\nreconfig -file file",
);

/** Whether a command could open a local file, or blocks until it is interrupted. */
function isOnlyParsed(name: string, args: readonly string[]): boolean {
  if (name === "reconfig") return args.some((word) => /^-.*f/s.test(word));
  if (name === "diff") return !isHistorical(name, args);
  return ["export", "import", "watch"].includes(name);
}

async function type(shell: Shell, line: string): Promise<void> {
  await complete(line, COMMAND_NAMES, undefined);
  const [name = "", ...args] = takeJson(tokenize(line)).args;
  if (isOnlyParsed(name, args)) parseOptions(args, (await commandNamed(name)!.load()).options);
  else await shell.line(line);
}

/** A session of a few lines. All sessions share one server, which checks no ACLs so that none locks the others out. */
export async function shellLines(): Promise<Target> {
  const server = await startTestServer({ settings: { skipACL: "yes" } });
  return {
    seeds: SEEDS,
    rejections: [CliError],
    async read(input) {
      const shell = new Shell({
        server: server.connectString,
        timeoutMs: 30_000,
        isJson: false,
        console: { out() {}, err() {} },
        paint: painter(false, {}),
        // The address that a line names is never dialed.
        open: (_, log) => connectLazily(server.connectString, { log }),
      });
      shell.start();
      try {
        for (const path of ["/a", "/a/b"]) await shell.runArgs(["create", path, "data", "--json"]);
        for (const line of input.toString().split("\n", LINES_MAX))
          if (!shell.hasQuit) await type(shell, line);
      } finally {
        await shell.end();
      }
    },
    close: () => server.close(),
  };
}
