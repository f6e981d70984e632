import { expect, test } from "vitest";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { AuthPacket } from "../../../../src/protocol/operations/auth.ts";
import { bytes, zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";

test("the key provider admits multiples of the number in /key to the znodes that it protects", () => {
  const harness = new CoreHarness({ server: { auth: { keyAuthEnabled: true } } });
  const client = harness.connect();
  zk.create(client, "/key", { data: bytes("3") });
  zk.create(client, "/guarded", { acl: [{ perms: 31, id: { scheme: "key", id: "" } }] });
  const login = (number: string) => AuthPacket.encode({ type: 0, scheme: "key", auth: bytes(number) });
  expect(harness.connect().call(OpCode.auth, login("7")).err).toBe(ErrorCode.AUTHFAILED);
  expect(zk.getData(client, "/guarded")).toBe(ErrorCode.NOAUTH);
  expect(client.call(OpCode.auth, login("9")).err).toBe(ErrorCode.OK);
  expect(zk.getData(client, "/guarded")).toBe(ErrorCode.OK);
});
