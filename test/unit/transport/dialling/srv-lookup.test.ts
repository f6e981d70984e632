import dns from "node:dns/promises";
import fs from "node:fs/promises";
import { expect, test, vi } from "vitest";
import { lookupSrv, searchNames } from "../../../../src/transport/dialling/srv-lookup.ts";
import { replace } from "../../../support/replace.ts";

test.each([
  ["_c._tcp.zk", "search a b\noptions ndots:5\n", ["_c._tcp.zk.a", "_c._tcp.zk.b", "_c._tcp.zk"]],
  ["_c._tcp.zk", "search a\r\noptions rotate ndots:2", ["_c._tcp.zk", "_c._tcp.zk.a"]],
  ["_c._tcp.zk.", "search a\noptions ndots:5", ["_c._tcp.zk."]],
  ["zk", "search a\ndomain b # c\n; search d", ["zk.b", "zk"]],
  ["zk", "search .", ["zk"]],
  ["zk", "", ["zk"]],
])("%s with %j is searched as %j", (name, resolvConf, expected) => {
  expect(searchNames(name, resolvConf)).toEqual(expected);
});

/** The name service gives these answers in turn. A string is an error code. */
function search(answers: readonly (string | object[])[], abortsAt?: string) {
  const asked: string[] = [];
  const cancel = vi.fn();
  const controller = new AbortController();
  const { readFile } = fs;
  replace(fs, "readFile", async (...args: Parameters<typeof readFile>) =>
    args[0] === "/etc/resolv.conf" ? "search a b" : readFile(...args),
  );
  class Resolver {
    cancel = cancel;
    setServers() {}
    async resolveSrv(name: string) {
      const answer = answers[asked.push(name) - 1];
      if (name === abortsAt) controller.abort(new Error("given up"));
      if (typeof answer === "string") throw Object.assign(new Error(`${answer} ${name}`), { code: answer });
      return answer;
    }
  }
  replace(dns, "Resolver", Resolver);
  return { asked, cancel, result: lookupSrv("zk", controller.signal) };
}

test("usable targets are sorted by priority", async () => {
  const records = [
    ["b.", 2, 10],
    [".", 1, 0],
    ["c", 0, 0],
    ["a.x", 1, 9],
  ].map(([name, port, priority]) => ({ name, port, priority }));
  expect(await search(["ENODATA", records]).result).toEqual([
    { host: "a.x", port: 1 },
    { host: "b", port: 2 },
  ]);
});

test.each([
  [["ENOTFOUND", "ENODATA", "ENOTFOUND"], "zk.a,zk.b,zk", "ENOTFOUND zk"],
  [["ETIMEOUT", "ENOTFOUND"], "zk.a,zk", "ETIMEOUT zk.a"],
  [["ESERVFAIL", "ETIMEOUT"], "zk.a,zk", "ESERVFAIL zk.a"],
])("with the answers %j it asks for %s and reports %s", async (answers, names, message) => {
  const { result, asked } = search(answers);
  await expect(result).rejects.toMatchObject({ message });
  expect(asked.join()).toBe(names);
});

test("an abort cancels the query and ends the search", async () => {
  const { result, cancel } = search(["ECANCELLED", []], "zk.a");
  await expect(result).rejects.toThrow("given up");
  expect(cancel).toHaveBeenCalledOnce();
});
