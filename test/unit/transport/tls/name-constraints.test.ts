import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { extension } from "../../../../src/tools/certs/new-certificate.ts";
import { keepsNameConstraints } from "../../../../src/transport/tls/name-constraints.ts";
import * as der from "../../../../src/transport/tls/stores/asn1-write.ts";
import { buildCa } from "../../../support/security/certificate-builder.ts";
import { TestCa } from "../../../support/security/test-ca.ts";

const domain = (name: string) => der.sequence(der.taggedBytes(2, Buffer.from(name)));
const network = der.sequence(der.taggedBytes(7, Buffer.of(192, 0, 2, 0, 255, 255, 255, 128)));
const permitted = der.tagged(0, Buffer.concat([domain("a.test"), domain(".b.test"), network]));
const excluded = der.tagged(1, Buffer.concat([domain("x.a.test"), domain("y.a.test")]));
const root = buildCa("root", { extensions: [extension(30, der.sequence(permitted, excluded))] });
const ca = new TestCa();

/** Each text has the hosts of one certificate, from the peer upwards. */
test.each([
  [["a.test zk.b.test 192.0.2.127"], true],
  [["a.test b.test"], false],
  [["a.test nota.test"], false],
  [["a.test 192.0.2.128"], false],
  [["a.test zk.y.a.test"], false],
  [["a.test", "ca.a.test"], true],
  [["a.test", "c.test"], false],
  [["c.test", "a.test"], false],
])("the path %j keeps all constraints of its root: %s", (names, expected) => {
  const path = names.map((hosts) => new X509Certificate(ca.issue("peer", { hosts: hosts.split(" ") })));
  expect(keepsNameConstraints([...path, root.certificate])).toBe(expected);
});
