import { expect } from "vitest";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { zxidText } from "../../../../src/protocol/zxid.ts";
import { filesIn } from "../../../support/cli/directories.ts";
import type { FlagCase, FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";
import { framesOf } from "../../../support/cli/recording-relay.ts";
import { until } from "../../../support/until.ts";

/** With the children `a` and `b`, and `a/deep`, the command prints this. */
const prints =
  (line: string, expected: RegExp): FlagCase =>
  async (t) => {
    for (const below of ["a/deep", "b"]) await t.zk.createAll(`${t.path}/${below}`);
    expect((await t.ok(`${line} ${t.path}`)).replaceAll(t.path, "PATH")).toMatch(expected);
  };

const readsThePast =
  (command: string): FlagCase =>
  async (t) => {
    const at = zxidText((await t.zk.exists(t.path))!.czxid);
    const before = await t.ok(`${command} ${t.path}`);
    await t.zk.set(t.path, "later");
    await t.zk.create(`${t.path}/later`);
    expect(await t.ok(`${command} ${t.path} --at ${at}`)).toBe(before);
  };

const syncsFirst =
  (command: string): FlagCase =>
  async (t) => {
    await t.ok(`${command} ${t.path} --linearizable --server ${await t.relay(t.server.clientPort)}`);
    const [, ...requests] = framesOf(t.connections[0]!);
    expect(requests.map((frame) => frame.readInt32BE(4))).toContain(OpCode.sync);
  };

/** Starts `watch`, and changes the znode until the command has reported that. */
async function watching(t: FlagWorld, flags: string) {
  const command = t.start(`watch ${t.path} ${flags}`);
  const hasReported = () => t.zk.set(t.path, "value").then(() => command.text.out + command.text.err !== "");
  await until("watch reports a change", hasReported, 50_000, 5);
  return command;
}

async function connectRequestOfShell(t: FlagWorld, flags: string): Promise<Buffer> {
  await t.ok(`cli --server ${await t.relay(t.server.clientPort)} ${flags} get ${t.path}`);
  return framesOf(t.connections[0]!)[0]!;
}

export default {
  get: {
    line: (t) => `get ${t.path}`,
    "--stat": prints("get --stat", /^data\ncZxid = /),
    "--base64": prints("get --base64", /^ZGF0YQ==\n$/),
    "--hex": prints("get --hex", /64 61 74 61/),
    "--raw": prints("get --raw", /^data$/),
    "--linearizable": syncsFirst("get"),
    "--at": readsThePast("get"),
  },
  ls: {
    line: (t) => `ls ${t.path}`,
    "--stat": prints("ls --stat", /^\[a, b\]\ncZxid = /),
    "--recursive": prints("ls --recursive", /^PATH\nPATH\/a\nPATH\/b\nPATH\/a\/deep\n$/),
    "--one-per-line": prints("ls --one-per-line", /^a\nb\n$/),
    "--linearizable": syncsFirst("ls"),
    "--at": readsThePast("ls"),
  },
  tree: {
    line: (t) => `tree ${t.path}`,
    "--levels": prints(
      "tree --levels 1",
      /^PATH\n├── a \[1 not shown\]\n└── b\n\n2 znodes below PATH shown\nLeft out: 1 znode .*\n$/,
    ),
    "--stat": prints("tree --stat", /^PATH \(4 B, version 0\)\n├── a \(0 B, version 0\)\n│ {3}└── deep /),
    "--at": readsThePast("tree"),
  },
  export: {
    line: (t) => `export ${t.path}`,
    "--at": readsThePast("export"),
    async "--dir"(t) {
      await t.ok(`export ${t.path} --dir ${t.dir}`);
      expect(filesIn(t.dir)).toEqual({ "zknode.data": "data" });
    },
    async "--watch"(t) {
      const command = t.start(`export ${t.path} --dir ${t.dir} --watch`);
      await command.printed(/Exported/);
      await t.zk.set(t.path, "new");
      await command.printed(/\nExported/);
      expect(filesIn(t.dir)).toEqual({ "zknode.data": "new" });
    },
  },
  stat: { line: (t) => `stat ${t.path}` },
  watch: {
    line(t) {
      const timer = setInterval(() => t.zk.set(t.path, "value").catch(() => {}), 10);
      t.after(() => clearInterval(timer));
      return `watch ${t.path} --count 1`;
    },
    async "--recursive"(t) {
      const command = await watching(t, "--recursive");
      await t.zk.create(`${t.path}/a`);
      expect((await command.printed(/(created|children).*/))[0]).toContain(`${t.path}/a`);
    },
    async "--data"(t) {
      expect((await watching(t, "--data")).text.out).toContain(`${t.path} value`);
    },
    async "--count"(t) {
      const { code, out } = await t.ends((await watching(t, "--count 1")).result);
      expect([code, out.split("\n").length]).toEqual([0, 2]);
    },
  },
  cli: {
    line: (t) => `cli get ${t.path}`,
    "--timeout": async (t) =>
      expect((await connectRequestOfShell(t, "--timeout 9s")).readInt32BE(12)).toBe(9000),
    "-r": async (t) => expect((await connectRequestOfShell(t, "-r")).at(-1)).toBe(1),
  },
  completion: {
    async "--complete"(t) {
      const variables = { MENAGERIE_LINE: "menagerie cop" };
      expect(await t.ok("completion fish --complete", { variables })).toBe("words\ncopy\n");
    },
  },
  version: { line: () => "version" },
} satisfies FlagCases;
