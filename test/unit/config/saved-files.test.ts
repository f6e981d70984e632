import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { loadConfig } from "../../../src/config/load.ts";
import { SAVED } from "../../support/repository/saved-text.ts";

/** The files that a server reads at startup, in the formats that common editors save. */
const root = mkdtempSync(join(tmpdir(), "menagerie-saved-"));
const dataDir = join(root, "dépôt");
const MEMBERS = "server.1=zk1:2888:3888;2181\nserver.2=zk2:2888:3888;2182\nserver.3=zk3:2888:3888;2183\n";
const FILES = {
  "zoo.cfg": `# Où sont les données\ndataDir=${dataDir}\ninitLimit=10\nsyncLimit=5\ntickTime=2500\ndynamicConfigFile=${root}/zoo.cfg.dynamic\n`,
  "zoo.cfg.dynamic": MEMBERS,
  "zoo.cfg.dynamic.next": `version=100000003\n${MEMBERS}`,
  "dépôt/myid": "2\n",
} as const;

/** As `cat` joins files that each begin with a byte order mark. */
const joined = (text: string): Buffer => Buffer.from(text.replace(/^/gm, "\ufeff"));

const load = () => {
  const { notices: _notices, ...config } = loadConfig(join(root, "zoo.cfg"));
  return config;
};

beforeAll(() => mkdirSync(dataDir));
afterAll(() => rmSync(root, { recursive: true }));

describe.each(Object.keys(FILES) as (keyof typeof FILES)[])("%s", (saved) => {
  test.each(
    Object.entries({
      ...SAVED,
      "joined from files with marks": joined,
      "ISO-8859-1": (text: string) => Buffer.from(text, "latin1"),
    }),
  )("%s", (_name, save) => {
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(root, name), text);
    const clean = load();
    expect(clean.files).toMatchObject({ dataDir, serverId: 2 });
    expect(clean.ensemble.membership?.servers).toHaveLength(3);
    writeFileSync(join(root, saved), save(FILES[saved]));
    expect(load()).toEqual(clean);
  });
});

test("a missing data directory whose name is in GBK is refused", () => {
  writeFileSync(join(root, "zoo.cfg"), `dataDir=${root}/\xc4\xbf\xb1\xb1\n`, "latin1");
  expect(load).toThrow("Save the file as UTF-8");
});

test("a system property that was not UTF-8 is refused", () => {
  writeFileSync(join(root, "zoo.cfg"), `dataDir=${dataDir}\n`);
  expect(() => loadConfig(join(root, "zoo.cfg"), ["-Da=s3cr3t\ufffd"])).toThrow(/^-Da is not UTF-8/);
});
