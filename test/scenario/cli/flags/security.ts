import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { expect } from "vitest";
import type { FlagCase, FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";

const DAY_MS = 86_400_000;

/** The first `--dir` keeps a command that has lost the second out of the working directory. */
const dir = (t: FlagWorld) => `--dir ${t.dir}/unused --dir ${t.dir}/certs`;

/** Creates a CA and the client `ann`, runs the command, and resolves with its output. */
async function certs(t: FlagWorld, line: string): Promise<string> {
  if (!line.startsWith("init")) await t.ok(`certs init ${dir(t)}`);
  if (/^(renew|revoke|list)/.test(line)) await t.ok(`certs client ann ${dir(t)}`);
  return t.ok(`certs ${line} ${dir(t)}`);
}

const writes =
  (line: string, file: string): FlagCase =>
  async (t) => {
    await certs(t, line);
    expect(existsSync(`${t.dir}/certs/${file}`)).toBe(true);
  };

const lastsNineDays =
  (line: string, name: string): FlagCase =>
  async (t) => {
    await certs(t, `${line} --days 9`);
    const [{ until }] = await t.json(`certs list ${name} --json ${dir(t)}`);
    expect(Math.abs((Date.parse(until) - Date.now()) / DAY_MS - 9)).toBeLessThan(2);
  };

const namesPlace =
  (line: string): FlagCase =>
  async (t) =>
    expect(await certs(t, `${line} --at /etc/tls`)).toContain("keyStore.location=/etc/tls/keystore.pem");

export default {
  "init-admin": {
    async line(t) {
      await t.useOwnServer();
      return "init-admin root";
    },
  },
  "certs init": {
    "--dir": writes("init", "authority"),
    "--days": lastsNineDays("init", "authority"),
    async "--name"(t) {
      await certs(t, "init --name Ours");
      await t.ok(`certs client ann ${dir(t)}`);
      expect(new X509Certificate(readFileSync(`${t.dir}/certs/ann/truststore.pem`)).subject).toBe("CN=Ours");
    },
  },
  "certs server": {
    "--dir": writes("server zk1", "zk1/keystore.pem"),
    "--days": lastsNineDays("server zk1", "zk1"),
    "--at": namesPlace("server zk1"),
  },
  "certs client": {
    "--dir": writes("client bob", "bob/keystore.pem"),
    "--days": lastsNineDays("client bob", "bob"),
    "--at": namesPlace("client bob"),
  },
  "certs renew": {
    "--dir": async (t) => expect(await certs(t, "renew ann")).toContain("ann: valid until"),
    "--days": lastsNineDays("renew ann", "ann"),
  },
  "certs revoke": { "--dir": async (t) => expect(await certs(t, "revoke ann")).toContain(`${t.dir}/certs/`) },
  "certs list": {
    "--dir": async (t) => expect(await certs(t, "list")).toMatch(/^ann +client/m),
    "--at": namesPlace("list ann"),
    "--json": async (t) =>
      expect(JSON.parse(await certs(t, "list ann --json"))).toMatchObject({ use: "client" }),
  },
  passwd: {
    async "--delete"(t) {
      const file = `${t.dir}/passwords`;
      await t.ok(`passwd ${file} ann`);
      await t.ok(`passwd ${file} ann --delete`);
      expect(readFileSync(file, "utf8")).not.toContain("ann");
    },
  },
} satisfies FlagCases;
