import { expect, it } from "vitest";
import { createPrng } from "../../../../src/base/prng.ts";
import { parseConnectString } from "../../../../src/client/connect-string.ts";
import { Attempts } from "../../../../src/client/machine/attempts.ts";
import { machineOptionsOf } from "../../../../src/client/machine-options-of.ts";
import { resolveOptions } from "../../../../src/client/options.ts";
import { ServerPool } from "../../../../src/proxy/server-pool.ts";
import { ManualPorts } from "../../../support/core/manual-ports.ts";

const addresses = (text: string) => parseConnectString(text).servers;

function attemptsOf(servers: string, preferredServers: string | string[]) {
  const options = resolveOptions({ preferredServers, serverOrder: "asListed" });
  const attempts = new Attempts(machineOptionsOf(parseConnectString(servers), options, new ManualPorts()));
  const { list } = attempts;
  const next = (count = list.size): string[] =>
    Array.from({ length: count }, () => list.next()).map(
      ({ host, addressIndex = "" }) => host + addressIndex,
    );
  return { attempts, list, next };
}

it("a client keeps its preferred servers if a new list has other names", () => {
  const { list, next } = attemptsOf("near,far", "near");
  expect(list.update(addresses("10.0.0.1,10.0.0.2"), list.next())).toBe(false);
  expect(next()).toEqual(["near", "10.0.0.1", "10.0.0.2"]);
});

it("a preferred server that the first list lacks is used only while a later list has it", () => {
  const { list, next } = attemptsOf("far", "near");
  expect(next()).toEqual(["far"]);
  list.update(addresses("far,near"), undefined);
  expect(next()).toEqual(["near", "far"]);
  list.update(addresses("far"), undefined);
  expect(next()).toEqual(["far"]);
});

it("a client tries each address of a preferred name before another server", () => {
  const { list, next } = attemptsOf("near,far", "near");
  list.next();
  list.resolved("near", 3);
  expect(next(4)).toEqual(["near1", "near2", "far", "near"]);
});

it("after a failed move, a client tries the servers that have cost it time last", () => {
  const { attempts, list, next } = attemptsOf("a,b,c,far", "a,b,c");
  const left = list.next();
  attempts.succeeded(left);
  attempts.followsMove = true;
  attempts.failed(left, { kind: "lost", message: "", silentServer: addresses("b")[0] }, true);
  expect(next().slice(0, 2)).toEqual(["c", "far"]);
  attempts.succeeded(left);
  expect(next().at(-1)).toBe("far");
});

it("a chroot in a list of preferred servers hides none of them", () => {
  expect(attemptsOf("far,a,b", ["a/app", "b/app"]).next()).toEqual(["a", "b", "far"]);
});

it("a malformed preferred server is rejected with the option and the mistake", () => {
  expect(() => attemptsOf("far", ["a", "b:x"])).toThrow(/preferredServers.*the port of "b:x"/);
});

function poolOf(seed = 1) {
  const pool = new ServerPool<object>(
    addresses("near,far,other"),
    createPrng(seed),
    () => {},
    addresses("near"),
  );
  return { pool, near: pool.servers[0]!, firstAt: (nowMs: number) => pool.rotation(nowMs, 7n)[0]!.host };
}

it("a proxy that has checked no server begins with a preferred one", () => {
  for (let seed = 1; seed < 10; seed++) expect(poolOf(seed).firstAt(0)).toBe("near");
});

it("a proxy avoids a preferred server that was silent, until it has recovered", () => {
  const { pool, near, firstAt } = poolOf();
  for (const server of pool.servers) pool.checked(server, "serving", "", 0);
  pool.failed(near, "did not answer in time", 0, 7n);
  expect(firstAt(20_000)).not.toBe("near");
  pool.checked(near, "silent", "", 20_000);
  pool.checked(near, "serving", "", 21_000);
  expect(firstAt(21_000)).toBe("near");
});
