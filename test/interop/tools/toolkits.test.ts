import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parseAcl } from "../../../src/client/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { runToolkit } from "../../../src/tools/toolkits/toolkits.ts";
import { runTool, writeUntilSnapshot } from "../../support/clients/tool-run.ts";
import type { CommandResult } from "../../support/repository/checkout.ts";
import { classPath } from "../../support/servers/apache.ts";

const VECTORS = join(import.meta.dirname, "../../golden/vectors");
const CLASSES: Readonly<Record<string, string>> = {
  zkTxnLogToolkit: "persistence.TxnLogToolkit",
  zkSnapShotToolkit: "SnapshotFormatter",
  zkSnapshotComparer: "SnapshotComparer",
  zkSnapshotRecursiveSummaryToolkit: "SnapshotRecursiveSummary",
};

const vectors = readdirSync(VECTORS, { recursive: true }) as string[];
const packedLogs = vectors.filter((name) => /[/.]log\.[\da-f]+(\.gz)?$/.test(name));
const snapshots = vectors.filter((name) => /\/snapshot\.[\da-f]+(\.gz|\.snappy)?$/.test(name));
const BASIC_LOG = "apache-3.8.0/standalone-basic/version-2/log.1";
const PAIR = "-l @apache-3.8.0/standalone-restart/version-2/snapshot.2b --right @odd.snapshot";
const FUZZY = "@apache-3.8.0/standalone-fuzzy/version-2/snapshot";

/** Each call is a command line and its input lines. `@` is replaced by the directory of the files. */
const CALLS: readonly (readonly [string, ...string[]])[] = [
  ...[...packedLogs.map((name) => name.replace(/\.gz$/, "")), "odd.log", "flipped.1", "missing"].map(
    (name) => [`zkTxnLogToolkit @${name}`] as const,
  ),
  ...[...snapshots, "odd.snapshot"].flatMap((name) => [
    ...["", "-d ", "-json "].map((flag) => [`zkSnapShotToolkit ${flag}@${name}`] as const),
    [`zkSnapshotRecursiveSummaryToolkit @${name} / 0`] as const,
  ]),
  ["zkTxnLogToolkit -ry @flipped.1"],
  ["zkTxnLogToolkit --rec -yes @flipped.1"],
  ["zkTxnLogToolkit @flipped.1.fixed -d"],
  ["zkTxnLogToolkit -r -v @flipped.2", "what", "yes"],
  ["zkTxnLogToolkit -r @flipped.3", "n"],
  ["zkTxnLogToolkit -r @flipped.4", "A"],
  ["zkTxnLogToolkit -c -z 0x20 @flipped.4"],
  ...["-z 0x10", "--zxid=010", "-z5", "-z 0", "-z 9999"].map(
    (zxid) => [`zkTxnLogToolkit -c ${zxid} @${BASIC_LOG}`] as const,
  ),
  ...["", " -h", " -x", " -c -z"].map((args) => [`zkTxnLogToolkit${args}`] as const),
  ...["@missing", "@releases", "-d -json @odd.snapshot"].map(
    (args) => [`zkSnapShotToolkit ${args}`] as const,
  ),
  ...["/ 1", "/ -1", "/zookeeper 2", "/zookeeper/quota 0"].map(
    (args) => [`zkSnapshotRecursiveSummaryToolkit @odd.snapshot ${args}`] as const,
  ),
  ...["-b 2 -n 1", "-b 0 -n 0 -d", "-b -1 -n 100", "-b 1", "-d"].map(
    (args) => [`zkSnapshotComparer ${PAIR} ${args}`] as const,
  ),
  [`zkSnapshotComparer -l ${FUZZY}.4f2 -r ${FUZZY}.22e -b 3 -n 1 -d`],
  [`zkSnapshotComparer ${PAIR} -b 2 -n 1 -i`, "", "/seq", "/", "/none", "99", "x", "2", ...Array(9).fill("")],
];

let root: string;
let apache: CommandResult[];
const wordsFor = (side: string, line: string): string[] =>
  line.split(" ").map((word) => word.replace("@", `${root}/${side}/`));

/** Lets our server write what the recorded files lack: many siblings and sessions, and names that need escapes. */
async function writeOddFiles(directory: string): Promise<void> {
  const dataDir = join(root, "data");
  const server = await startTestServer({ storage: "disk", dataDir, settings: { snapCount: 1200 } });
  try {
    for (let count = 0; count < 20; count++)
      await (await server.connect()).create(`/e,${count}%}`, { mode: "ephemeral" });
    const zk = await server.connect();
    await zk.create("/seq", { data: Uint8Array.from({ length: 256 }, (_, byte) => byte) });
    await Promise.all(Array.from({ length: 500 }, (_, index) => zk.create(`/seq/n-${index * 7919}`)));
    const acl = parseAcl("world:anyone:cdrwa,ip:10.0.0.0/8:r");
    await zk.create('/größe "日本" \\', { data: "two\nlines", acl });
    await zk.delete("/e,3%}");
    cpSync(await writeUntilSnapshot(zk, dataDir), join(directory, "odd.snapshot"));
    writeFileSync(
      join(directory, "odd.log"),
      readFileSync(join(dataDir, "version-2/log.1")).subarray(0, 200_000),
    );
  } finally {
    await server.close();
  }
}

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), "menagerie-toolkits-"));
  const ours = join(root, "ours");
  for (const name of [...snapshots, ...packedLogs]) {
    const bytes = readFileSync(join(VECTORS, name));
    mkdirSync(dirname(join(ours, name)), { recursive: true });
    if (packedLogs.includes(name) && name.endsWith(".gz"))
      writeFileSync(join(ours, name.slice(0, -3)), gunzipSync(bytes));
    else writeFileSync(join(ours, name), bytes);
  }
  const flipped = readFileSync(join(ours, BASIC_LOG));
  flipped.write("/X", flipped.indexOf("/seq"));
  for (const copy of [1, 2, 3, 4]) writeFileSync(join(ours, `flipped.${copy}`), flipped);
  await writeOddFiles(ours);
  cpSync(ours, join(root, "apache"), { recursive: true });
  const calls = CALLS.map(([line, ...input]) => {
    const [name, ...args] = wordsFor("apache", line);
    return [CLASSES[name!], `${input.join("\n")}\n`, ...args];
  });
  const flags = [
    "-XX:TieredStopAtLevel=1",
    "-Duser.language=en",
    "-Duser.country=US",
    "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
  ];
  const program = ["-cp", classPath("apache-3.9"), join(import.meta.dirname, "RunToolkits.java")];
  apache = JSON.parse(
    execFileSync("java", [...flags, ...program], {
      input: JSON.stringify(calls),
      encoding: "utf8",
      maxBuffer: 2 ** 28,
    }),
  );
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** Omits what differs between runs, and the wording of the help texts. Java 20 changed the space before AM. */
function linesOf(text: string): string[] {
  return text
    .replaceAll(`${root}/apache`, `${root}/ours`)
    .replace(/ in \d+\.\d{6} seconds|"timestamp":\d+/g, "")
    .replace(/^(usage:| -\w,--\w+( <\w+>)?) .*/gm, "$1")
    .replaceAll("\u202f", " ")
    .split("\n");
}

test.each(CALLS.map(([line, ...input], index) => [line, input, index] as const))(
  "matches Apache 3.9: %s",
  async (line, input, index) => {
    const ours = await runTool((terminal) => runToolkit(wordsFor("ours", line), terminal), input);
    const theirs = apache[index]!;
    expect(linesOf(ours.stdout)).toEqual(linesOf(theirs.stdout));
    // Apache exits with 0 after a failed chop.
    expect(ours.code).toBe(theirs.stdout.includes("Got exception") ? 2 : theirs.code);
    // We report the position, whereas Apache prints a stack trace or ignores a truncated record.
    if (theirs.stderr.startsWith("uncaught") || (line.includes("/torn-") && theirs.stderr === ""))
      expect(ours.stderr).toMatch(/the record at byte \d+/);
    else expect(linesOf(ours.stderr)).toEqual(linesOf(theirs.stderr));
  },
);

test.each([
  "flipped.1.fixed",
  "flipped.2.fixed",
  "flipped.3.fixed",
  `${BASIC_LOG}.chopped16`,
  `${BASIC_LOG}.chopped8`,
])("%s has Apache's bytes, without the preallocated zeros", (name) => {
  const theirs = readFileSync(join(root, "apache", name));
  expect(readFileSync(join(root, "ours", name))).toEqual(theirs.subarray(0, theirs.lastIndexOf("B") + 1));
});

test("an aborted recovery and a failed chop leave no file", () => {
  expect(readdirSync(join(root, "ours")).filter((name) => name.includes("flipped.4"))).toEqual(["flipped.4"]);
});
