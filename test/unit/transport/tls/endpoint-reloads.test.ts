import type { Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { describe, expect, it } from "vitest";
import { RELOAD_CHECK_MS } from "../../../../src/transport/tls/tls-context.ts";
import { build, buildCa } from "../../../support/security/certificate-builder.ts";
import { good, handshake, side, socketPair, testCa } from "../../../support/security/tls-sides.ts";

it("reloads changed files, and keeps the old ones while the new ones are missing or incomplete", async () => {
  const server = await side();
  const client = await side();
  const subjectAfter = async (key: string | undefined) => {
    Object.assign(server.files, { key });
    await server.fire(RELOAD_CHECK_MS);
    await server.fire(RELOAD_CHECK_MS);
    return (await handshake(server, client)).atClient.split(" ")[1];
  };
  expect(await subjectAfter(undefined)).toBe("CN=good");
  expect(await subjectAfter(good.slice(0, 300))).toBe("CN=good");
  expect(await subjectAfter(testCa.issue("new"))).toBe("CN=new");
  expect(server.lines).toEqual(
    [/cannot be read/, /no certificate/, /^reloaded/].map((line) => expect.stringMatching(line)),
  );
  server.endpoint.close();
  expect(server.timeouts.size).toBe(0);
});

describe("a reload", () => {
  it.each(["key", "clientKey"])("of the damaged store %s is reported until it is repaired", async (name) => {
    const { endpoint, files, fire } = await side(
      { clientKeyStoreLocation: "clientKey" },
      { clientKey: good },
    );
    for (const [store, expected] of [
      [good.slice(0, 300), "ssl.*"],
      [good, undefined],
    ] as const) {
      files[name] = store;
      await fire(RELOAD_CHECK_MS);
      expect(endpoint.failedReload).toBe(expected);
    }
  });

  const old = buildCa("Twin");
  const twin = buildCa("Twin");
  const peers = {
    direct: build("direct", { issuer: old }).store,
    indirect: build("indirect", { issuer: buildCa("Middle", { issuer: old }) }).store,
    twin: build("twin", { issuer: twin }).store,
    member: good,
  };
  const rest = testCa.pem + twin.pem;

  it.each([
    ["lacks one CA", rest, ["direct", "indirect"]],
    ["has a renewed CA", rest + buildCa("Twin", { keyOf: old }).pem, []],
    ["is cut off", rest + old.pem.slice(0, 200), []],
    ["has no earlier CA", buildCa("Other").pem, []],
    ["lacks the CA of this member", old.pem + twin.pem, []],
  ])("of a trust store that %s closes only the connections of a retired CA", async (_, trust, closed) => {
    const server = await side({}, { trust: rest + old.pem });
    const sockets = new Map<string, Socket>();
    for (const [name, key] of Object.entries(peers)) {
      const { dialed, accepted } = await socketPair();
      connectTls({ socket: dialed, key, cert: key, ca: testCa.pem, servername: "localhost" }).on(
        "error",
        () => {},
      );
      sockets.set(
        name,
        await new Promise((succeeded, failed) => server.endpoint.accept(accepted, { succeeded, failed })),
      );
    }
    server.files.trust = trust;
    await server.fire(RELOAD_CHECK_MS);
    expect([...sockets.keys()].filter((name) => sockets.get(name)!.destroyed)).toEqual(closed);
  });
});
