import dns from "node:dns";
import os from "node:os";
import { expect, onTestFinished, test, vi } from "vitest";
import { AddressOrder } from "../../../../src/transport/dialling/address-order.ts";
import { createNodeNetwork } from "../../../../src/transport/server-links/node-network.ts";
import {
  AddressCache,
  SERVER_ADDRESSES,
  usableAddresses,
} from "../../../../src/transport/sockets/address-cache.ts";
import { peerAddressText } from "../../../../src/transport/sockets/peer-address.ts";
import { ManualTimer } from "../../../support/manual-timer.ts";
import { replace } from "../../../support/replace.ts";

test("a lookup of one address rotates within the resolver's first family", () => {
  const found = [4, 4, 6].map((family, at) => ({ address: `a${at}`, family }));
  replace(
    dns,
    "lookup",
    vi.fn((_name, _options, done) => done(null, found)),
  );
  const ranks = [0.9, 0.5, 0.1];
  const [order, done] = [new AddressOrder(() => ranks.shift()!), vi.fn()];
  for (const index of [0, 1, 2]) order.lookupFrom(index, () => {})("zk", {}, done);
  expect(done.mock.calls).toEqual(["a1", "a0", "a1"].map((address) => [null, address, 4]));
});

test.each([
  ["IPv4", "::1", "::1"],
  ["IPv4", "::1,127.0.0.1", "127.0.0.1"],
  ["IPv6", "::1,127.0.0.1", "::1,127.0.0.1"],
])("a machine with %s reduces %s to %s", (family, found, expected) => {
  replace(os, "networkInterfaces", () => ({ lo: [{ family }] }));
  expect(usableAddresses(found.split(",")).join()).toBe(expected);
});

test("a refresh does not fall back on earlier addresses", async () => {
  const cache = new AddressCache(
    vi.fn().mockResolvedValueOnce(["::1"]).mockRejectedValue(new Error("down")),
    new ManualTimer(),
  );
  await cache.refresh("zk");
  await expect(cache.refresh("zk")).rejects.toThrow("down");
});

test("only the first port of a host waits for the name service", async () => {
  const refresh = vi.spyOn(SERVER_ADDRESSES, "refresh");
  onTestFinished(() => refresh.mockRestore());
  const network = createNodeNetwork();
  for (let count = 0; count < 2; count++)
    await (await network.listen({ host: "127.0.0.1", port: 0 }, vi.fn())).close();
  expect(refresh).toHaveBeenCalledOnce();
});

test("an address that only begins like a mapped one stays IPv6", () => {
  expect(peerAddressText("::ffff:1")).toBe("0:0:0:0:0:0:ffff:1");
});

test("a sandbox without AF_NETLINK leaves IPv4", () => {
  replace(os, "networkInterfaces", () => {
    throw new Error("uv_interface_addresses returned Unknown system error 97");
  });
  expect(usableAddresses(["::1", "127.0.0.1"])).toEqual(["127.0.0.1"]);
});
