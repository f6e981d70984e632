// The files and ports of a local ensemble's members.

import fs from "node:fs";
import { expect, test } from "vitest";
import {
  findEnsemble,
  makeEnsemble,
  portsFrom,
} from "../../../../../../src/cli/commands/servers/ensemble/ensemble-directory.ts";
import { MemberProcess } from "../../../../../../src/cli/commands/servers/ensemble/member-process.ts";
import { isFree } from "../../../../../../src/cli/commands/servers/free-port.ts";
import { createNodeNetwork } from "../../../../../../src/transport/server-links/node-network.ts";
import { directoryWith } from "../../../../../support/cli/directories.ts";
import { fakeChildren } from "../../../../../support/cli/fake-system.ts";
import { runMenagerie } from "../../../../../support/cli/run-menagerie.ts";
import { hasSettled } from "../../../../../support/held-calls.ts";
import { replace } from "../../../../../support/replace.ts";

function member() {
  const root = directoryWith();
  return { root, ...makeEnsemble(root, 1, portsFrom(4000), 6000)[0]! };
}

test("a new member has the settings that the tools need", () => {
  expect(fs.readFileSync(member().configFile, "utf8").split("\n")).toEqual(
    expect.arrayContaining([
      "admin.trustLocalCallers=true",
      "admin.rateLimiterIntervalInMS=0",
      "history.recordClients=true",
      "history.admitAllClients=true",
      "history.keep=7d,2GiB",
      "answerOversizeRequests=true",
      "enforceQuota=true",
      "4lw.commands.whitelist=*",
    ]),
  );
});

test("a member needs a client port", () => {
  const { root, configFile } = member();
  fs.writeFileSync(configFile, fs.readFileSync(configFile, "utf8").replace(";127.0.0.1:4000", ""));
  expect(() => findEnsemble(root, 1)).toThrow("names no client port");
});

test("a member keeps the log of its earlier runs", () => {
  fakeChildren();
  const own = member();
  fs.writeFileSync(`${own.directory}/server.log`, "earlier\n");
  expect(fs.readFileSync(new MemberProcess(own, ["server"]).logFile, "utf8")).toBe("earlier\n");
});

test("an empty --data-dir is rejected first", async () => {
  expect((await runMenagerie(["ensemble", "0", "--data-dir", ""])).err).toContain("--data-dir is empty");
});

test("a port counts as free only after the probe has released it", async () => {
  let release = () => {};
  replace(Object.getPrototypeOf(createNodeNetwork()), "listen", async () => ({
    close: () =>
      new Promise<void>((resolve) => {
        release = resolve;
      }),
  }));
  const probe = isFree(4000);
  expect(await hasSettled(probe)).toBe(false);
  release();
  expect(await probe).toBe(true);
});
