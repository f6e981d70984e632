// How later runs of `init` and `certs` change the directory of an ensemble.
import fs from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { certs } from "../../../../../../src/cli/commands/security/certs/certs.ts";
import { savedPlan, savePlan } from "../../../../../../src/tools/apply/directory/saved-plan.ts";
import { directoryWith, filesIn } from "../../../../../support/cli/directories.ts";
import { recordedOutput } from "../../../../../support/cli/fake-system.ts";
import { runMenagerie } from "../../../../../support/cli/run-menagerie.ts";

async function ensemble(line: string, files: Record<string, string> = {}) {
  const dir = directoryWith(files);
  const run = (words: string, folder = "") => runMenagerie([...words.split(" "), "--dir", join(dir, folder)]);
  expect(await run(`init ${line}`)).toMatchObject({ code: 0 });
  const dropSecond = () =>
    savePlan({ ...savedPlan(dir)!, hosts: savedPlan(dir)!.hosts.filter(({ id }) => id !== 2), joining: [] });
  return { dir, run, dropSecond, read: (path: string) => fs.readFileSync(join(dir, path), "latin1") };
}

describe("init", () => {
  test("keeps earlier additions pending, and copies extra files byte for byte", async () => {
    const { dir, run, read } = await ensemble("a.invalid --backup-to /backups", {
      "files/keytab": "\x05\xff\x80",
    });
    await run("init --add b.invalid");
    await run("init --add c.invalid");
    expect(read("admin.env")).toContain("c.invalid");
    expect([savedPlan(dir)!.joining, read("c.invalid/keytab")]).toEqual([
      ["b.invalid", "c.invalid"],
      "\x05\xff\x80",
    ]);
  });

  test("gives a returning host a new id and new keys, and deletes nothing without both CAs", async () => {
    const { dir, run, read, dropSecond } = await ensemble("a.invalid --backup-to /backups");
    await run("init --add b.invalid");
    dropSecond();
    const keys = () => ["tls", "quorum-tls"].map((folder) => read(`b.invalid/${folder}/keystore.pem`));
    const before = keys();
    fs.renameSync(`${dir}/quorum-certs/authority`, `${dir}/away`);
    expect([(await run("init --add b.invalid")).code, keys()]).toEqual([2, before]);
    fs.renameSync(`${dir}/away`, `${dir}/quorum-certs/authority`);
    fs.rmSync(`${dir}/b.invalid`, { recursive: true });
    expect([
      (await run("init --add b.invalid")).code,
      read("b.invalid/myid"),
      keys().filter((key) => before.includes(key)),
    ]).toEqual([0, "3\n", []]);
  });

  test("keeps the folder of a removed local host, which has its data", async () => {
    const { dir, run, dropSecond } = await ensemble("127.0.0.1");
    await run("init --add 127.0.0.2");
    dropSecond();
    const before = filesIn(dir);
    expect(await run("init --add 127.0.0.2")).toMatchObject({
      code: 1,
      err: expect.stringContaining("exists already"),
    });
    expect(filesIn(dir)).toEqual(before);
  });

  test("gives each local host its own part of --data-dir, despite a checked-out dataDir", async () => {
    const hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
    const { read } = await ensemble(`${hosts.join(" ")} --data-dir ${directoryWith()}`, {
      "zoo.cfg": "dataDir=/elsewhere\n",
    });
    const directories = hosts.map((host) =>
      read(`${host}/zoo.cfg`)
        .match(/(?<=^dataDir=).*/gm)!
        .at(-1),
    );
    expect(directories.map((each) => fs.readFileSync(`${each}/myid`, "utf8"))).toEqual(["1\n", "2\n", "3\n"]);
  });
});

describe("certs", () => {
  test("prints the ensemble's port, and paths and folders that Windows accepts", async () => {
    const { dir, run } = await ensemble("a.invalid --backup-to /backups --ports 3001,3002,3003,3004,3005");
    expect((await run("certs client app --days 1")).out).toContain('connect("a.invalid:3001"');
    const { out } = await run("certs server 2001:db8::1 --at C:\\zk\\tls\\");
    expect(out).toContain("secureClientPort=3001\nssl.keyStore.location=C:/zk/tls/keystore.pem\n");
    expect(fs.existsSync(`${dir}/certs/2001-db8--1`)).toBe(true);
  });

  test("replaces the revoked key of a host with all its names, also in the host's folder", async () => {
    const { dir, run, read } = await ensemble("a.invalid --backup-to /backups");
    fs.rmSync(`${dir}/certs/a.invalid`, { recursive: true });
    await run("certs server a.invalid 192.0.2.1", "certs");
    expect(read("a.invalid/tls/keystore.pem")).toBe(read("certs/a.invalid/keystore.pem"));
    const { out } = await run("certs revoke a.invalid/");
    expect(out).toContain("menagerie certs server a.invalid 192.0.2.1 --dir");
    expect(out).not.toContain("Also revoked");
  });

  test("renews a named certificate despite a damaged one", async () => {
    const { dir, run } = await ensemble("a.invalid --backup-to /backups");
    fs.writeFileSync(`${dir}/certs/a.invalid/keystore.pem`, "damaged");
    expect(await run("certs renew admin")).toMatchObject({
      code: 0,
      out: expect.stringMatching(/^certs\/admin: valid until \S+\nImport the administrator's.*\n$/),
    });
    expect((await run("certs renew")).code).toBe(2);
  });

  test("renews no revoked certificate, and applies --days only to the named ones", () => {
    const dir = directoryWith();
    const verbs = ["init", "server", "client", "renew", "revoke"] as const;
    const on = (date: string, line: string, options = {}) => {
      const { output, printed } = recordedOutput();
      const [verb, ...args] = line.split(" ");
      expect(
        certs(
          verbs.find((each) => each === verb)!,
          args,
          { dir, ...options },
          output,
          Date.parse(`${date}T12:00Z`),
        ),
      ).toBe(0);
      return printed.out.match(/\w+: valid until \d+/g);
    };
    for (const line of ["init", "client a", "client b", "revoke a"]) on("2030-06-01", line);
    expect(on("2031-05-01", "renew")).toEqual(["b: valid until 2032"]);
    expect(on("2031-06-01", "renew authority", { days: "7300" })).toEqual([
      "authority: valid until 2051",
      "b: valid until 2032",
    ]);
  });
});

test("init keeps a checkout's settings, accepts an empty data directory, and can add a local host", async () => {
  const data = directoryWith({ "1": null, "127.0.0.1": null });
  const { run, read } = await ensemble(`127.0.0.1 --data-dir ${data}`, {
    ".gitignore": "# mine\n/*\n",
    "zoo.cfg": "backup.to=/mine\n",
  });
  expect([read(".gitignore"), read("127.0.0.1/zoo.cfg").match(/^backup\.to=.*/gm)]).toEqual([
    "# mine\n/*\n",
    ["backup.to=/mine"],
  ]);
  expect(await run("init --add 127.0.0.2")).toMatchObject({
    code: 0,
    out: expect.stringMatching(/^Wrote 127\.0\.0\.2 in/),
  });
});

test("certs renew also reports on the second CA", async () => {
  const { dir, run } = await ensemble("a.invalid --backup-to /backups");
  await run("certs client probe", "quorum-certs");
  expect((await run("certs renew admin probe")).out).toContain("Copy the new files of probe to");
  fs.writeFileSync(`${dir}/quorum-certs/probe/keystore.pem`, "damaged");
  expect(await run("certs renew")).toMatchObject({ code: 2, err: expect.stringContaining("probe") });
});

test("certs revoke knows a host by its folder, also a deleted one, and an expired certificate stays revoked", async () => {
  const { dir, run } = await ensemble("2001:db8::1 --backup-to /backups");
  fs.rmSync(`${dir}/quorum-certs/2001-db8--1`, { recursive: true });
  expect((await run("certs revoke 2001-db8--1")).out.match(/certs server 2001:/g)).toHaveLength(1);
  const { output, printed } = recordedOutput();
  certs("list", ["2001-db8--1"], { dir, json: true }, output, Date.parse("2200-01-01"));
  expect(JSON.parse(printed.out).state).toBe("revoked");
});
