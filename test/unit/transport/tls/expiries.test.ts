import { expect, test } from "vitest";
import { certificateExpiries } from "../../../../src/transport/tls/expiries.ts";
import { type Built, build, buildCa } from "../../../support/security/certificate-builder.ts";

const root = buildCa("root", { days: [-1, 10] });
const middle = buildCa("middle", { issuer: root });
const leaf = build("leaf", { issuer: middle });
const pems = (...all: Built[]) => all.map(({ pem }) => pem);
const namesWith = (...anchors: Built[]) =>
  certificateExpiries(pems(leaf, middle, root).join(""), pems(...anchors)).map(
    ({ kind, name }) => `${kind} ${name}`,
  );

test("a chain counts up to its first trusted certificate", () => {
  expect(namesWith(root)).toEqual(["certificate CN=leaf", "certificate CN=middle", "authority CN=root"]);
  expect(namesWith(root, middle)).toEqual([
    "certificate CN=leaf",
    "authority CN=root",
    "authority CN=middle",
  ]);
  expect(namesWith(leaf)).toEqual(["certificate CN=leaf", "authority CN=leaf"]);
});

test("of a public bundle, only the issuers of the chain count", () => {
  expect(namesWith(...Array(16).fill(buildCa("public")), root)).toEqual(namesWith(root));
});

test("a later CA of the same name hides an expiry only if it has the same key", () => {
  const reissued = buildCa("root", { keyOf: root });
  expect(certificateExpiries("", pems(root, reissued))).toEqual(certificateExpiries("", pems(reissued)));
  expect(certificateExpiries("", pems(root, buildCa("root")))).toHaveLength(2);
});
