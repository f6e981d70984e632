import { expect, test } from "vitest";
import { hostRejection } from "../../../../src/transport/tls/host-verification.ts";

const address = "192.0.2.7";
const RECORDS: Record<string, string[]> = { "other.test": ["192.0.2.1"], "zk.test": ["192.0.2.2", address] };
const missing = (count: number) => Array.from({ length: count }, (_, n) => `gone${n}.test`);

test.each<[string, string[], string[], string | undefined]>([
  ["a match after a failed lookup and another host", ["gone.test", "other.test", "zk.test"], [], undefined],
  ["a wildcard for a later member", ["*.test"], ["other.test", "zk.test"], undefined],
  ["only another member's name", ["other.test"], ["other.test", "zk.test"], "WRONG_HOST"],
  [
    "a match in the 16th distinct name",
    [...missing(15), "gone0.test", "192.0.2.1", "*.test", "zk.test"],
    [],
    undefined,
  ],
  ["a match in the 17th name", [...missing(16), "zk.test"], [], "WRONG_HOST"],
  ["a member in the 17th name", [...missing(16), "zk.test"], ["zk.test"], undefined],
])("checks a certificate with %s, one lookup at a time", async (_, hosts, knownHosts, code) => {
  let [running, peak] = [0, 0];
  const resolve = async (name: string) => {
    peak = Math.max(peak, ++running);
    await null;
    running--;
    return RECORDS[name] ?? Promise.reject(new Error("ENOTFOUND"));
  };
  const names = { subject: "CN=peer", alternativeNames: hosts.map((text) => ({ kind: 2, text })) };
  expect([(await hostRejection(names, { address, knownHosts }, resolve))?.code, peak]).toEqual([code, 1]);
});
