// Which servers a command addresses, and as whom.

import fs from "node:fs";
import http from "node:http";
import https from "node:https";
import { join } from "node:path";
import { expect, test } from "vitest";
import { localAdmin } from "../../../../src/cli/frame/admin-access.ts";
import { commandHint } from "../../../../src/cli/frame/command-hint.ts";
import { credentialsOf, transportOptionsOf } from "../../../../src/cli/frame/connection.ts";
import { namedServers } from "../../../../src/cli/frame/members.ts";
import { directoryWith } from "../../../support/cli/directories.ts";
import { replace } from "../../../support/replace.ts";

test.each([
  ["a:1,b:2/app/x", { admin: "9" }, ["http://a:9/commands", "http://b:9/commands"]],
  ["a:1,a:2", { admin: "none" }, [undefined, undefined]],
  [
    "a:1,b:2,c:3",
    { admin: "x:8, y:9,http://z:7/c/", tls: true },
    ["https://x:8/commands", "https://y:9/commands", "http://z:7/c"],
  ],
  ["[::1]:1,[::1]:2", { admin: "8, none" }, ["http://[::1]:8/commands", undefined]],
])("%s with %j has the AdminServers %j", async (servers, flags, urls) => {
  expect((await namedServers(servers, flags, {})).named.map(({ adminUrl }) => adminUrl)).toEqual(urls);
});

test("either flag replaces all credentials of the environment", () => {
  const directory = directoryWith({ env: "file:1\n", flag: "flag:2\r\n" });
  const variables = { MENAGERIE_AUTH: "env:3", MENAGERIE_AUTH_FILE: `${directory}/env` };
  expect(
    [{}, { auth: ["own:4"] }, { authFile: `${directory}/flag` }].map((flags) =>
      credentialsOf(flags, variables),
    ),
  ).toEqual([["env:3", "file:1"], ["own:4"], ["flag:2"]]);
});

test("a later connection reads a renewed CA", async () => {
  const ca = join(directoryWith({ ca: "old" }), "ca");
  const { tls } = transportOptionsOf({ ca }, {});
  fs.writeFileSync(ca, "new");
  expect(await tls!.load!()).toMatchObject({ ca: Buffer.from("new") });
});

test("a suggested command repeats every connection flag except a password", () => {
  const flags = {
    server: "s",
    ca: "a b",
    cert: "c",
    key: "k",
    clientConfiguration: "p",
    authFile: "f",
    tls: true,
    auth: ["u:secret"],
  };
  expect(commandHint("To look", ["ls"], flags)).toBe(
    "To look, run: menagerie ls --server s --tls --ca 'a b' --cert c --key k --client-configuration p --auth USER:PASSWORD --auth-file f",
  );
});

test.each([
  [{}, {}, ["http:"]],
  [{ tls: true }, {}, ["https:"]],
  [{ admin: "9" }, {}, []],
  [{ server: "a" }, {}, []],
  [{}, { MENAGERIE_SERVER: "a" }, []],
])("with %j and %j, the default AdminServer is tried over %j", async (flags, variables, expected) => {
  const protocols: string[] = [];
  for (const module of [http, https])
    replace(module, "request", ({ protocol }: URL) => {
      protocols.push(protocol);
      throw new Error("refused");
    });
  expect([await localAdmin(flags, variables), protocols]).toEqual([undefined, expected]);
});
