import { existsSync, readFileSync } from "node:fs";
import { expect } from "vitest";
import { connect } from "../../../../src/client/index.ts";
import type { FlagCase, FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";

async function newSession(t: FlagWorld): Promise<string> {
  const client = await connect(t.server.address, { afterExpiry: "end" });
  t.after(() => client.close({ session: "keep" }));
  return String(client.session!.id);
}

/** The first `--dir` keeps a command that has lost the second out of the working directory. */
const init = (t: FlagWorld, args: string) =>
  t.ok(`init ${args} --dir ${t.dir}/unused --dir ${t.dir}/ensemble`);

const configures =
  (flags: string, text: string): FlagCase =>
  async (t) => {
    await init(t, `zk1 --backup-to /backups ${flags}`);
    expect(readFileSync(`${t.dir}/ensemble/zk1/zoo.cfg`, "utf8")).toContain(text);
  };

export default {
  "sessions list": { pollsAdmin: true, line: () => "sessions list" },
  "sessions show": { pollsAdmin: true, line: (t) => `sessions show ${t.zk.session!.id}` },
  "sessions end": { pollsAdmin: true, line: async (t) => `sessions end ${await newSession(t)}` },
  init: {
    "--dir": configures("", "dataDir="),
    "--data-dir": configures("--data-dir /srv/zk", "dataDir=/srv/zk"),
    "--backup-to": configures("--backup-to /mnt/shared", "=/mnt/shared"),
    "--ports": configures("--ports 2001,2002,2003,2004,2005", "=2004"),
    async "--add"(t) {
      await init(t, "zk1 zk2 zk3 --backup-to /backups");
      await init(t, "zk4 --add");
      expect(existsSync(`${t.dir}/ensemble/zk4/zoo.cfg`)).toBe(true);
    },
  },
  status: {
    async "--cluster"(t) {
      await t.useEnsemble();
      expect((await t.run("status --cluster")).out.match(/^127\.0\.0\.1:\d+ +\d /gm)).toHaveLength(3);
    },
  },
  doctor: {
    async "--cluster"(t) {
      await t.useDegradedEnsemble();
      expect((await t.run(`doctor --server ${t.server.address} --cluster`)).code).toBe(2);
    },
  },
} satisfies FlagCases;
