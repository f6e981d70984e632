import fs, {
  chmodSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { Secret } from "../../../../../src/base/secret.ts";
import { type PasswdOptions, passwd } from "../../../../../src/cli/commands/security/passwd.ts";
import { promptNewPassword } from "../../../../../src/cli/frame/password-prompt.ts";
import { hashed } from "../../../../../src/config/resolve/resolve-login.ts";
import { directoryWith } from "../../../../support/cli/directories.ts";
import { runMenagerie } from "../../../../support/cli/run-menagerie.ts";

let directory: string;
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "menagerie-passwd-"));
});
afterAll(() => rmSync(directory, { recursive: true }));

const path = (name: string): string => join(directory, name);
const line = (user: string, password: string): string => `${user}:zk-sasl-md5:${hashed(user, password)}\n`;

async function run(name: string, user: string, password?: string, options: PasswdOptions = {}) {
  let out = "";
  let err = "";
  const output = { out: (more: string) => void (out += more), err: (more: string) => void (err += more) };
  const prompt = async () => (password === undefined ? undefined : new Secret(password));
  const exitCode = await passwd(path(name), user, options, prompt, output);
  return { out: out.replaceAll(directory, "DIR"), err: err.replaceAll(directory, "DIR"), exitCode };
}

describe("menagerie passwd", () => {
  test("creates a file that only its owner can read, adds users, changes passwords, and deletes users", async () => {
    expect(await run("a", "bob", "one")).toEqual({ out: "bob is in DIR/a now\n", err: "", exitCode: 0 });
    if (process.platform !== "win32") expect(statSync(path("a")).mode & 0o777).toBe(0o600);
    await run("a", "ann", "two");
    expect(readFileSync(path("a"), "utf8")).toBe(line("bob", "one") + line("ann", "two"));
    expect((await run("a", "bob", "three")).out).toBe("bob has a new password in DIR/a\n");
    expect(readFileSync(path("a"), "utf8")).toBe(line("ann", "two") + line("bob", "three"));
    expect((await run("a", "ann", undefined, { delete: true })).exitCode).toBe(0);
    expect(readFileSync(path("a"), "utf8")).toBe(line("bob", "three"));
    expect((await run("a", "ann", undefined, { delete: true })).err).toBe("DIR/a has no user ann\n");
    expect(readdirSync(directory)).toEqual(["a"]);
  });

  test.runIf(process.platform !== "win32")("preserves comments, permissions and links", async () => {
    writeFileSync(path("real"), "# people");
    chmodSync(path("real"), 0o640);
    symlinkSync(path("real"), path("link"));
    await run("link", "bob", "one");
    expect(readFileSync(path("real"), "utf8")).toBe(`# people\n${line("bob", "one")}`);
    expect(statSync(path("real")).mode & 0o777).toBe(0o640);
  });

  test.each([
    ["", /"" cannot be a user: it is empty/],
    ["a:b", /a colon ends the name/],
    ["#a", /it begins with #/],
    ["a\n", /control character/],
    ["a@b@c", /an ACL could not name it/],
  ])("rejects the user %j", async (user, message) => {
    expect(await run("none", user, "x")).toMatchObject({ err: expect.stringMatching(message), exitCode: 2 });
    expect(readdirSync(directory)).not.toContain("none");
  });

  test("does not change the file if it is not a password file, or if no password is given", async () => {
    writeFileSync(path("zoo.cfg"), "# ours\ndataDir=/data\n");
    expect(await run("zoo.cfg", "bob", "x")).toMatchObject({
      err: "DIR/zoo.cfg line 2: is not user:realm:hash, as the command passwd writes it\n",
      exitCode: 2,
    });
    expect(await run("none", "bob")).toMatchObject({
      err: "No password: DIR/none stays as it is\n",
      exitCode: 1,
    });
    expect((await run("no/such/directory", "bob", "x")).err).toMatch(
      /^DIR\/no\/such\/directory cannot be changed: ENOENT/,
    );
  });
});

describe("a new password", () => {
  const prompt = async (input: Readable, keys?: readonly string[]) => {
    let shown = "";
    const answer = promptNewPassword(input, "Password", (text) => {
      shown += text;
      const next = /: $/.test(text) ? keys?.[shown.split(": ").length - 2] : undefined;
      if (next !== undefined) (input as PassThrough).write(next);
    });
    return { password: (await answer)?.reveal(), shown };
  };
  const terminal = () => Object.assign(new PassThrough(), { isTTY: true, setRawMode: () => undefined });

  test("is the first line of a file or pipe", async () => {
    expect(await prompt(Readable.from(["pass wörd \r\nmore"]))).toEqual({
      password: "pass wörd ",
      shown: "",
    });
    expect((await prompt(Readable.from([""]))).password).toBeUndefined();
  });

  test("is typed twice at a terminal, and not shown", async () => {
    const typed = await prompt(terminal(), ["secret\r", "secret\r"]);
    expect(typed).toEqual({ password: "secret", shown: "Password: \nPassword, again: \n" });
  });

  test.each([
    ["two different ones", ["one\r", "two\r"], /passwords do not match/],
    ["an empty one", ["\r"], /^Password: \n$/],
    ["Ctrl-C", ["sec\u0003"], /^Password: $/],
    ["Ctrl-D", ["\u0004"], /^Password: $/],
  ])("is not returned after %s", async (_what, keys, shown) => {
    expect(await prompt(terminal(), keys)).toEqual({
      password: undefined,
      shown: expect.stringMatching(shown),
    });
  });
});

test("a user who is deleted while a password is being typed stays deleted", async () => {
  const file = join(directoryWith(), "users");
  const output = { out() {}, err() {} };
  const secret = async () => new Secret("secret");
  await passwd(file, "ann", {}, secret, output);
  const slowly = () => passwd(file, "ann", { delete: true }, secret, output).then(secret);
  await passwd(file, "bob", {}, slowly, output);
  expect(readFileSync(file, "utf8").match(/^\w+/gm)).toEqual(["bob"]);
});

test("a user of another realm is unknown, and stays in the file", async () => {
  const users = `ann:other:${"0".repeat(32)}\n`;
  const file = join(directoryWith({ users }), "users");
  expect(await runMenagerie(["passwd", file, "ann", "--delete"])).toMatchObject({
    code: 1,
    err: `${file} has no user ann\n`,
  });
  expect(fs.readFileSync(file, "utf8")).toBe(users);
});
