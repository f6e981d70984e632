import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { readSetup } from "../../../src/tools/differences/read-setup.ts";
import { type EffectiveSettings, plannedSettings } from "../../../src/tools/migrate/effective-settings.ts";
import { settingsVerdict } from "../../../src/tools/migrate/settings-verdict.ts";
import { directories } from "./helpers.ts";
import { ModelEnsemble } from "./model-ensemble.ts";

const SUPER = "DigestAuthenticationProvider.superDigest";
const newDirectory = directories();
type Values = EffectiveSettings["values"];

async function planned(cfg: string, environment = ""): Promise<EffectiveSettings> {
  const directory = newDirectory();
  writeFileSync(join(directory, "zoo.cfg"), cfg);
  writeFileSync(join(directory, "java.env"), environment);
  return plannedSettings(await readSetup(join(directory, "zoo.cfg"), { variables: {}, nowMs: 0 }));
}

const apache = (values: Values, name = "zk1") => ({ name, values, isApache: true, hasProperties: true });

describe("a plan", () => {
  it.each<[string, string, string]>([
    [SUPER, "root:s3cr3t", ""],
    [SUPER, "root:s3cr3t", `${SUPER}=root:other-s3cr3t`],
    ["jute.maxbuffer", "4000000", "jute.maxbuffer=2000000"],
    ["extendedTypesEnabled", "true", ""],
    ["superUser.ops", "ops", ""],
    ["ssl.server.trustStore.location", "/etc/clients.pem", ""],
    ["javax.net.ssl.trustStorePassword", "s3cr3t", ""],
    ["maxSessionTimeout", "90000", ""],
  ])("is blocked by a loss of %s until that is accepted (%#)", async (key, value, cfg) => {
    const members = [apache({ [key]: value })];
    const files = [await planned(cfg)];
    const { blockers } = settingsVerdict(members, files, []);
    expect(blockers).toEqual([expect.stringContaining(`--accept ${key}`)]);
    expect(blockers[0]).not.toContain("s3cr3t");
    expect(settingsVerdict(members, files, [key]).blockers).toEqual([]);
  });

  it.each<[Values, string, string]>([
    [{ "jute.maxbuffer": "0x400000" }, "jute.maxbuffer=4194304", ""],
    [{ snapCount: "100000", skipACL: "no" }, "", ""],
    [{ "4lw.commands.whitelist": "mntr, conf" }, "", "JVMFLAGS=-Dzookeeper.4lw.commands.whitelist=conf,mntr"],
    [{ tickTime: "500", minSessionTimeout: "1000", maxSessionTimeout: "10000" }, "tickTime=500", ""],
    [{ dataDir: "/d/version-2", dataLogDir: "/d/version-2" }, "dataDir=/d/", ""],
    [{ "superUser.1": "josÃ©" }, "superUser.1=josé", ""],
    [{ [SUPER]: "root:x" }, "", `JVMFLAGS="-Dzookeeper.${SUPER}=$(cat /etc/digest)"`],
  ])("finds no change in %j", async (values, cfg, environment) => {
    expect(settingsVerdict([apache(values)], [await planned(cfg, environment)], [])).toEqual({
      blockers: [],
      notes: [],
    });
  });

  it.each<[Values, string, string, string]>([
    [{ skipACL: null }, "skipACL=yes", "", "unset in Apache"],
    [{ "ssl.keyStore.location": "/a" }, "ssl.keyStore.location=/b", "", '"/b" in Menagerie'],
    [{ skipACL: "yes" }, "", ". /etc/more.env", "not compared: skipACL"],
  ])("only notes a change or doubt in %j", async (values, cfg, environment, note) => {
    expect(settingsVerdict([apache(values)], [await planned(cfg, environment)], [])).toEqual({
      blockers: [],
      notes: [expect.stringContaining(note)],
    });
  });

  it.each([
    ["yes yes yes", "yes no yes", 1],
    ["yes yes yes", "yes no", 1],
    ["yes yes no", "no no yes", 1],
    ["yes", "yes no", 1],
    ["yes no no", "no no yes", 0],
    ["yes yes no", "no yes", 0],
  ])("compares members with skipACL %s with every file of %s", async (running, copies, losses) => {
    const members = running
      .split(" ")
      .map((value, at) => apache({ skipACL: value === "yes" ? value : null }, `zk${at}`));
    const files = await Promise.all(
      copies.split(" ").map((value) => planned(value === "yes" ? "skipACL=yes" : "")),
    );
    expect(settingsVerdict(members, files, []).blockers).toHaveLength(losses);
  });

  it("compares a file only with the members that it can belong to", async () => {
    const members = ["1", "2"].map((clientPort) => apache({ clientPort, skipACL: "yes" }, `zk${clientPort}`));
    expect(settingsVerdict(members, [await planned("clientPort=2")], [])).toEqual({
      blockers: [expect.stringMatching(/^zk2: skipACL/)],
      notes: [expect.stringMatching(/^zk1: .*not compared/)],
    });
  });
});

describe("a run", () => {
  it("stops a server that has lost a setting, also when resumed, and saves no secret", async () => {
    const model = new ModelEnsemble();
    model.settings.Apache = apache({ [SUPER]: "root:s3cr3t", skipACL: "yes" });
    model.settings.Menagerie = apache({ [SUPER]: "***", skipACL: null });
    for (const _ of ["first run", "resumed run"]) {
      await expect(model.run()).rejects.toThrow("Server 4 does not have Apache's skipACL.");
      expect(model.programs.has(4)).toBe(false);
    }
    Object.assign(model.plan, { accepted: ["skipACL"] });
    expect(await model.run()).toBe(0);
    expect(model.written.join()).not.toContain("s3cr3t");
  });

  it.each(["Apache", "Menagerie"] as const)("says so if %s does not report its settings", async (program) => {
    const model = new ModelEnsemble();
    model.settings.Apache = apache({ skipACL: "yes" });
    model.settings[program] = { values: {}, hasProperties: false };
    expect(await model.run()).toBe(0);
    expect(model.written.filter((line) => line.includes("not compared"))).toHaveLength(4);
  });
});
