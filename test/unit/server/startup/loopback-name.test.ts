import { expect, test } from "vitest";
import { loopbackProblem } from "../../../../src/server/startup/loopback-name.ts";
import { memberConfig } from "../../../support/servers/server-parts.ts";

const NAMES: Record<string, string[]> = {
  debian: ["127.0.1.1"],
  local: ["::1", "127.0.0.1"],
  both: ["127.0.1.1", "192.0.2.1"],
  remote: ["192.0.2.2"],
};

test.each([
  ["debian", "remote", false, true],
  ["debian", "unknown", false, true],
  ["debian", "remote", true, false],
  ["debian", "local", false, false],
  ["both", "remote", false, false],
  ["unknown", "remote", false, false],
])("%s with the peer %s (quorumListenOnAllIPs=%s) is reported: %s", async (own, peer, onAll, isReported) => {
  const servers = [own, peer].map((host, at) => ({ id: at + 1, addresses: [{ host }] }));
  const config = memberConfig({ ensemble: { listensOnAllAddresses: onAll, membership: { servers } } });
  const resolve = async (name: string) => NAMES[name] ?? Promise.reject(new Error("ENOTFOUND"));
  expect(await loopbackProblem(config, resolve)).toEqual(
    isReported ? expect.stringContaining("loopback address 127.0.1.1") : undefined,
  );
});
