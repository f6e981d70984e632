import { expect, test } from "vitest";
import { hasRequiredLogin, whyNotAdmitted } from "../../../../src/core/access/port-policy.ts";

test.each<[string, string, boolean]>([
  ["127.0.1.1", "192.0.2.1", true],
  ["::1", "192.0.2.1", true],
  ["::10", "192.0.2.1", false],
  ["192.0.2.1", "192.0.2.10", false],
  ["192.0.2.2", "192.0.2.1,192.0.2.2", true],
  ["192.0.2.2", "192.0.2.1,::", true],
  ["192.0.2.127", "127.0.0.1", false],
])("a caller at %s, with the client port on %s, is admitted: %s", (localAddress, host, isAdmitted) => {
  const rules = {
    endpoints: [{ host, isSecure: false }],
    needsCertificate: true,
    admitsAllCallers: false,
    isAnyAddress: (each: string) => each === "::",
  };
  expect(whyNotAdmitted({ localAddress, encryption: undefined }, rules) === undefined).toBe(isAdmitted);
});

test("any one of the required schemes is enough", () => {
  expect(
    ["sasl", "x509", "digest"].map((scheme) =>
      hasRequiredLogin(["sasl", "x509"], [{ scheme: "ip" }, { scheme }]),
    ),
  ).toEqual([true, true, false]);
});
