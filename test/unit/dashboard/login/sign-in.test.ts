import { createHash } from "node:crypto";
import { expect, onTestFinished, test, vi } from "vitest";
import { performance } from "../../../../src/base/real-time.ts";
import { connectLazily, digestAcl, parseAcl } from "../../../../src/client/index.ts";
import type { ConnectOptions } from "../../../../src/client/options.ts";
import { CALLS } from "../../../../src/dashboard/calls.ts";
import { LIMITS } from "../../../../src/dashboard/limits.ts";
import { proveDigest } from "../../../../src/dashboard/login/digest-proof.ts";
import { SignIn } from "../../../../src/dashboard/login/sign-in.ts";
import { Visitors } from "../../../../src/dashboard/login/visitors.ts";
import { WorkerQueue } from "../../../../src/recipes/index.ts";
import { pageCall, pageCaller } from "../../../support/admin/http-parts.ts";
import { actionWorld } from "../../../support/clients/action-world.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { override } from "../../../support/override.ts";

const own = (algorithm: string) =>
  `digest:ann:${createHash(algorithm).update("ann:secret").digest("base64")}:r`;

test.each([
  ["right", ["world:anyone:r", own("sha1")]],
  ["right", ["digest:ann:old:r", own("sha256")]],
  ["right", [`digest:ann:old:r,${own("sha3-256")}`]],
  ["wrong", ["digest:ann:old:r", "digest:ann:x:r"]],
  ["wrong", ["digest:ann:x:ra"]],
  ["unknown", ["digest:ann:x:ra,digest:ann:x:r"]],
  ["unknown", ["digest:anna:other:r"]],
])("a password is %s by the ACLs %j", async (proof, acls) => {
  const client = idleClient({
    getAcl: async (path: string) => ({ acl: parseAcl(acls[Number(path.slice(1))]!) }),
  });
  const paths = acls.map((_, at) => `/${at}`);
  expect(await proveDigest(client, { user: "ann", password: "secret" }, paths, async () => false)).toBe(
    proof,
  );
});

function dashboard() {
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  const visitors = new Visitors();
  onTestFinished(() => {
    clock.mockRestore();
    return visitors.close();
  });
  const signIn = new SignIn(visitors);
  const open = new Set<{ state: string }>();
  const server = { password: "right", isUp: true };
  const connect = ({ sasl }: ConnectOptions) => {
    const client = idleClient({
      state: "connected",
      exists: async () => null,
      async when() {
        if (!server.isUp) throw new Error("no connection");
      },
      whoAmI: async () => [
        { scheme: sasl && "password" in sasl && sasl.password === server.password ? "sasl" : "ip" },
      ],
      close: async (): Promise<void> => void open.delete(client),
    });
    open.add(client);
    return client;
  };
  const caller = (address = "a") => pageCaller({ address, key: address, connect });
  /** Resolves with the token, or with the code of the rejection. */
  const attempt = (password: string, address?: string, user = "ann"): Promise<string> =>
    signIn
      .attempt(caller(address), { scheme: "sasl", user, password, path: "/" }, false)
      .catch(({ code }) => code);
  return { clock, visitors, signIn, open, server, caller, attempt };
}

test("failures are limited for each address in every minute, and leave no session", async () => {
  const { clock, open, attempt } = dashboard();
  for (const minute of [0, 1, 2]) {
    clock.mockReturnValue(minute * 60_000);
    for (let count = 0; count < LIMITS.signInFailuresMax; count++)
      expect(await attempt("bad")).toBe("AUTHFAILED");
    clock.mockReturnValue(minute * 60_000 + 59_999);
    expect([await attempt("right"), await attempt("bad", "b")]).toEqual(["BUSY", "AUTHFAILED"]);
  }
  expect(open.size).toBe(0);
});

test("visitors who share an address do not lock out other users, or a local one without a password", async () => {
  const { signIn, caller, attempt } = dashboard();
  for (let count = 0; count < LIMITS.signInFailuresMax; count++) await attempt("bad");
  expect([await attempt("right"), await attempt("right", "a", "bob")]).toEqual([
    "BUSY",
    expect.stringMatching(/.{40}/),
  ]);
  const codes = await Promise.all(Array.from({ length: 100 }, (_, at) => attempt("bad", "a", `user${at}`)));
  expect(codes.filter((code) => code === "AUTHFAILED")).toHaveLength(90);
  await signIn.attempt(caller(), { scheme: "none", user: "", password: "", path: "/" }, true);
});

test("a success that began in the previous minute forgives no failure of this one", async () => {
  const { clock, attempt } = dashboard();
  const late = attempt("right");
  clock.mockReturnValue(60_000);
  await Promise.all([late, ...Array.from({ length: LIMITS.signInFailuresMax }, () => attempt("bad"))]);
  expect(await attempt("bad")).toBe("BUSY");
});

test("a sign-in ends with its client, or after its lifetime however often it is used", async () => {
  const { clock, visitors, open, caller, attempt } = dashboard();
  const tokens = [await attempt("right"), await attempt("right")];
  const valid = () => tokens.filter((token) => visitors.signedIn(caller(), token));
  [...open][0]!.state = "authFailed";
  clock.mockReturnValue(LIMITS.signInLifetimeMs);
  expect(visitors.signedIn(caller("b"), tokens[1]!)).toBeUndefined();
  expect(valid()).toEqual([tokens[1]]);
  clock.mockReturnValue(LIMITS.signInLifetimeMs + 1);
  expect([valid(), open.size]).toEqual([[], 0]);
});

test("visitors and operators have separate limits, beyond which no session stays open", async () => {
  const { visitors, open, caller, attempt } = dashboard();
  let token = "";
  for (let count = 0; count < LIMITS.sessionsMax; count++) {
    visitors.anonymous(caller(`host${count}`));
    token = await attempt("right");
  }
  expect(() => visitors.anonymous(caller())).toThrow("limit");
  expect([await attempt("right"), open.size]).toEqual(["BUSY", 2 * LIMITS.sessionsMax]);
  await visitors.signOut(token);
  expect(visitors.signedIn(caller(), await attempt("right"))).toBeDefined();
  await visitors.close();
  expect(open.size).toBe(0);
});

test("the super identity of a certificate confirms no password", async () => {
  const client = idleClient({ whoAmI: async () => [{ scheme: "super", user: "CN=dashboard" }] });
  expect(await proveDigest(client, { user: "super", password: "x" }, [], async () => false)).toBe("unknown");
});

test.each([
  ["connected", 1],
  ["authFailed", 0],
  ["closed", 0],
] as const)("using a session that is %s postpones its end %i times", (state, times) => {
  const visitors = new Visitors();
  onTestFinished(() => visitors.close());
  const client = idleClient({ state: "connected", close() {} });
  const caller = pageCaller({ key: "a", connect: () => client });
  const token = visitors.admit(caller, { user: "ann", isVerified: true }, client);
  const use = () => [visitors.anonymous(caller), visitors.signedIn(caller, token)];
  const refreshes = use().map((visit) => vi.spyOn(visit!.idleTimer, "refresh"));
  override(client, { state });
  use();
  expect(refreshes.map(({ mock }) => mock.calls.length)).toEqual([times, times]);
});

test.each([
  ["ann", own("sha1"), "0x1"],
  ["ann", "digest:ann:x:r", "UNPROVEN"],
  ["a:b", own("sha1"), "BADARGUMENTS"],
  ["", own("sha1"), "BADARGUMENTS"],
])("without anonymous sessions, user %j and the root's ACL %s give %s", async (user, acl, result) => {
  const visitors = new Visitors();
  onTestFinished(() => visitors.close());
  const connect = ({ auth }: { auth?: unknown }) =>
    idleClient({
      session: { id: "0x1" },
      when() {},
      close() {},
      async getAcl(path: string) {
        if (!auth) throw new Error("not admitted");
        return { acl: path === "/" ? parseAcl(acl) : [] };
      },
    });
  const attempt = new SignIn(visitors).attempt(
    pageCaller({ connect }),
    { scheme: "digest", user, password: "secret", path: "/a" },
    false,
  );
  expect(
    await attempt.then(
      () => [...visitors.sessionIds()].join(),
      ({ code }) => code,
    ),
  ).toBe(result);
});

test("a SASL login ends when its password has changed, but not during an outage", async () => {
  const { visitors, open, server, caller, attempt } = dashboard();
  const token = await attempt("right");
  const sessionsAfter = async (change: Partial<typeof server>): Promise<unknown[]> => {
    Object.assign(server, change);
    await visitors.checkPasswords();
    return [visitors.signedIn(caller(), token)?.operator?.user, open.size];
  };
  expect(await sessionsAfter({})).toEqual(["ann", 1]);
  expect(await sessionsAfter({ isUp: false })).toEqual(["ann", 1]);
  expect(await sessionsAfter({ isUp: true, password: "new" })).toEqual([undefined, 0]);
});

const world = actionWorld();

test("a digest login ends when the ACL that confirmed it has another hash", async () => {
  const visitors = new Visitors();
  onTestFinished(() => visitors.close());
  const caller = pageCaller({ connect: (options) => connectLazily(world.server.connectString, options) });
  const path = await world.plant();
  await world.protect(path, "r");
  const token = await new SignIn(visitors).attempt(
    caller,
    { scheme: "digest", user: "ann", password: "s3cr3t", path },
    false,
  );
  await visitors.checkPasswords();
  expect(visitors.signedIn(caller, token)).toBeDefined();
  await world.ann.setAcl(path, digestAcl("ann", "changed"));
  await visitors.checkPasswords();
  expect(visitors.signedIn(caller, token)).toBeUndefined();
});

test("/operators and the path of an ended sign-in confirm only the password that they name", async () => {
  const visitors = new Visitors();
  onTestFinished(() => visitors.close());
  const caller = pageCaller({ connect: (options) => connectLazily(world.server.connectString, options) });
  const signIn = new SignIn(visitors);
  const path = await world.plant();
  const outcome = (user: string, password: string, more = {}) =>
    signIn.attempt(caller, { scheme: "digest", user, password, path, ...more }, false).then(
      async (token) => {
        await visitors.checkPasswords();
        return visitors.signedIn(caller, token)?.operator?.isVerified;
      },
      ({ code }) => code,
    );
  await world.zk.create("/operators", { acl: digestAcl("bob", "right") });
  await world.zk.create("/earlier", { acl: digestAcl("eve", "right") });
  await world.zk.create("/changed", { acl: [...digestAcl("bob", "newer"), ...parseAcl("world:anyone:r")] });
  const earlier = { earlierPath: "/earlier" };
  expect([await outcome("bob", "right"), await outcome("eve", "right", earlier)]).toEqual([true, true]);
  expect([
    await outcome("bob", "wrong"),
    await outcome("eve", "right"),
    await outcome("eve", "wrong", earlier),
    await outcome("bob", "right", { path: "/changed" }),
  ]).toEqual(["UNPROVEN", "UNPROVEN", "UNPROVEN", "AUTHFAILED"]);
});

test("a local password is confirmed as soon as its user views a znode whose ACL names it", async () => {
  const visitors = new Visitors();
  onTestFinished(() => visitors.close());
  const caller = pageCaller({ connect: (options) => connectLazily(world.server.connectString, options) });
  const signIn = new SignIn(visitors);
  const path = await world.plant();
  const signInWith = (password: string) =>
    signIn.attempt(caller, { scheme: "digest", user: "carl", password, path }, true);
  const tokens = [await signInWith("right"), await signInWith("wrong")];
  const areVerified = () =>
    Promise.all(
      tokens.map(async (token) => {
        const visit = visitors.signedIn(caller, token)!;
        await CALLS.znode(pageCall({ path }, { signIn, caller, token, client: async () => visit.client }));
        return visit.operator!.isVerified;
      }),
    );
  expect(await areVerified()).toEqual([false, false]);
  await world.zk.setAcl(path, [...digestAcl("carl", "right"), ...parseAcl("world:anyone:r")]);
  expect(await areVerified()).toEqual([true, false]);
});

test.each([
  [true, "digest:ann"],
  [false, "a user of the dashboard"],
])("with a confirmed password %s, a queue is paused by %s", async (isVerified, pausedBy) => {
  const path = `${await world.plant()}/queue`;
  await new WorkerQueue(world.zk, path).put("job");
  const visitor = { operator: { user: "ann", isVerified }, client: async () => world.ann };
  expect(await CALLS.pause(pageCall({ path, action: "pause" }, visitor))).toMatchObject({
    paused: { pausedBy },
  });
});
