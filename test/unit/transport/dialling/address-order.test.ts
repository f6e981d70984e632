import { afterEach, expect, test, vi } from "vitest";
import { AddressOrder } from "../../../../src/transport/dialling/address-order.ts";
import { resolveNamesTo } from "../../../support/transport/transport-parts.ts";

afterEach(() => void vi.restoreAllMocks());

const [A, B, C] = ["192.0.2.1", "192.0.2.2", "192.0.2.3"] as const;

function attempt(order: AddressOrder, index: number, name: string, records: string[]) {
  resolveNamesTo(records);
  const result = { servers: 0, addresses: [] as string[] };
  order.lookupFrom(index, (servers) => (result.servers = servers))(name, { all: true }, (_, all) => {
    result.addresses = (all as { address: string }[]).map(({ address }) => address);
  });
  return result;
}

test("a round reaches every server although the records rotate and other names are looked up", () => {
  const order = new AddressOrder(undefined);
  const firsts = [
    [A, B, C],
    [C, A, B],
    [B, C, A],
  ].map((records, index) => {
    attempt(order, 0, "other.test", ["192.0.2.9"]);
    return attempt(order, index, "zk.test", records).addresses[0];
  });
  expect(firsts).toEqual([A, B, C]);
});

test("repeated records and a second IP version add no servers, and each version starts at the index", () => {
  expect(
    attempt(new AddressOrder(undefined), 1, "zk.test", ["2001:db8::1", A, A, "2001:db8::2", B, C]),
  ).toEqual({
    servers: 3,
    addresses: ["2001:db8::2", "2001:db8::1", B, C, A],
  });
});
