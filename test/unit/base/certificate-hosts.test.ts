import { expect, it } from "vitest";
import { certificateMatchesHost } from "../../../src/base/certificate-hosts.ts";

it.each([
  ["ZK1.example.test", "zk1.example.test.", true],
  ["*.example.test", "zk1.example.test", true],
  ["zk*.example.test", "zk1.example.test", true],
  ["zk*.example.test", "db1.example.test", false],
  ["*.example.test", "a.zk1.example.test", false],
  ["*.example.test", "example.test", false],
  ["zk1.*.test", "zk1.example.test", false],
  ["*", "zk1", false],
  ["*.0.2.1", "192.0.2.1", false],
  ["192.0.2.1", "::ffff:192.0.2.1", true],
  ["0:0:0:0:0:0:0:1", "[::1]", true],
  ["other.test", "subject.test", false],
])("the alternative name %s and the host %s match: %s", (text, host, expected) => {
  const names = { subject: "CN=subject.test", alternativeNames: [{ kind: 2, text }] };
  expect(certificateMatchesHost(names, host)).toBe(expected);
});

it.each([
  ["O=Zoo,CN=zk1", true],
  ["O=Zoo\\,CN=zk1", false],
  ["CN=other,CN=zk1", false],
])("without alternative names, the subject %s matches zk1: %s", (subject, expected) => {
  expect(certificateMatchesHost({ subject, alternativeNames: [] }, "zk1")).toBe(expected);
});

it.each([
  [1, "a@example.test", "zk1", true],
  [7, "fe80::1", "zk1", false],
  [7, "fe80::1", "[FE80:0::1%eth0]", true],
])("with CN=zk1 and a name of kind %i, %s, the host %s matches: %s", (kind, text, host, expected) => {
  expect(certificateMatchesHost({ subject: "CN=zk1", alternativeNames: [{ kind, text }] }, host)).toBe(
    expected,
  );
});
