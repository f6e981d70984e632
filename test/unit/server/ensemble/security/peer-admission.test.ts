import { describe, expect, it, vi } from "vitest";
import { VirtualClock } from "../../../../../sim/virtual/virtual-clock.ts";
import { certificateMatchesHost } from "../../../../../src/base/certificate-hosts.ts";
import type { NetLink } from "../../../../../src/base/ports.ts";
import { createPrng } from "../../../../../src/base/prng.ts";
import { Secret } from "../../../../../src/base/secret.ts";
import { configFromEntries } from "../../../../../src/config/load.ts";
import { parseValidatedMembership } from "../../../../../src/core/quorum/membership-text.ts";
import { encodeInitialMessage } from "../../../../../src/protocol/election-wire.ts";
import { AuthStatus, encodeAuthStep } from "../../../../../src/protocol/quorum-auth.ts";
import { openInitiators, type SaslAcceptors } from "../../../../../src/server/clients/section-login.ts";
import { GuardedNetwork } from "../../../../../src/server/ensemble/security/guarded-network.ts";
import { HeldLink } from "../../../../../src/server/ensemble/security/held-link.ts";
import {
  PeerAuthorizer,
  type PeerAuthorizerOptions,
} from "../../../../../src/server/ensemble/security/peer-authorizer.ts";
import {
  principalRejection,
  servicePrincipalAt,
} from "../../../../../src/server/ensemble/security/peer-identity.ts";
import { RejectionLog } from "../../../../../src/server/ensemble/security/rejection-log.ts";
import { acceptLogin, logIn } from "../../../../../src/server/ensemble/security/sasl-dialogue.ts";
import { MemoryNetwork } from "../../../../../src/testing/memory-network.ts";
import { combinations } from "../../../../support/combinations.ts";
import { FakeNetLink } from "../../../../support/core/fake-net-link.ts";
import { range } from "../../../../support/data/storage.ts";
import { SASL_REQUIRED, SASL_STEPS } from "../../../../support/ensemble/quorum-secrets.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../../support/held-calls.ts";
import { type Overrides, override } from "../../../../support/override.ts";
import { newConfig } from "../../../../support/servers/server-parts.ts";
import { RecordedLog } from "../../../../support/servers/test-server.ts";
import { membershipOf } from "../../../../support/zab/ensemble-defaults.ts";

const TIMEOUT_MS = 5000;
const AT = { host: "s1", port: 1 };
const viewOf = (size: number) => ({ committed: membershipOf(size), lastSeen: null });
const hex = (text: string) => Buffer.from(text.replaceAll(" ", ""), "hex");
const login = (principal: string) => encodeAuthStep({ status: 0, token: Buffer.from(principal) });
const followerInfo = (sid: number) =>
  hex(`0000000b 0000000000000000 00000008 000000000000000${sid} ffffffff`);
const initialMessage = (sid: number) => encodeInitialMessage(sid, [AT], 1);

/** A fake Kerberos: a token is the principal that it proves, and an empty one gets another challenge. */
const acceptors: SaslAcceptors = {
  mechanism: "GSSAPI",
  principals: ["zk/s1@R", "HTTP/s1@R"],
  begin: () => ({
    respond: async (token) =>
      token.length === 0
        ? { kind: "challenge", token }
        : { kind: "accepted", token: null, user: token.toString() },
  }),
  close() {},
};

/** A guarded port of server 1 in an ensemble of s1, s2 and s3. Every peer has a certificate for `certified`. */
async function guardedPort(
  admit: "admitVoter" | "admitLearner",
  settings = SASL_REQUIRED,
  certified?: string,
) {
  const clock = new VirtualClock();
  const log = new RecordedLog();
  const network = new MemoryNetwork(clock).at("s1");
  const state = { view: viewOf(3), passed: [] as number[], closed: 0 };
  const entries = { dataDir: "/data", "quorum.auth.kerberos.servicePrincipal": "zk/_HOST", ...settings };
  const admission = new PeerAuthorizer({
    ensemble: configFromEntries(entries, [], () => undefined).ensemble,
    timer: clock,
    view: () => state.view,
    acceptors,
    learnerPrincipal: "learner/s1",
    certifies: async (names, hosts) => hosts.some((host) => certificateMatchesHost(names, host)),
  });
  const certificate = certified && { subject: `CN=${certified}`, alternativeNames: [] };
  const listener = await new GuardedNetwork({
    network,
    timer: clock,
    rejections: new RejectionLog(log, clock),
    timeoutMs: TIMEOUT_MS,
    admit(held) {
      Object.assign(held.link, { certificate });
      return admission[admit](held);
    },
    async introduce() {},
  }).listen(AT, () => ({ received: (bytes) => void state.passed.push(...bytes), closed() {} }));
  /** Connects, and sends the parts one byte at a time. */
  const send = async (...parts: Uint8Array[]): Promise<void> => {
    const opened = (link: NetLink) => {
      for (const [at, byte] of Buffer.concat(parts).entries())
        clock.after(at, () => link.write(Uint8Array.of(byte)));
      return { received() {}, closed: () => void state.closed++ };
    };
    network.dial({ to: AT, timeoutMs: 100 }, opened, expect.unreachable);
    await clock.advance(Buffer.concat(parts).length + 1);
  };
  return { clock, log, state, admission, listener, send };
}

describe.each([
  {
    admit: "admitVoter",
    claim: initialMessage,
    order: (claim: Uint8Array, sasl: Uint8Array) => [claim, sasl],
  },
  {
    admit: "admitLearner",
    claim: followerInfo,
    order: (claim: Uint8Array, sasl: Uint8Array) => [sasl, claim],
  },
] as const)("$admit", ({ admit, claim, order }) => {
  it("forwards everything except the login", async () => {
    const { send, state } = await guardedPort(admit, SASL_REQUIRED, "s2");
    await send(...order(claim(2), login("zk/s2@R")), Uint8Array.of(7));
    expect(state).toMatchObject({ passed: [...claim(2), 7], closed: 0 });
  });

  it.each([
    ["it did not log in by SASL", 2, new Uint8Array(8)],
    ['server 2 (s2), but its principal "zk/s3@R" belongs to another host', 2, login("zk/s3@R")],
    ['server 3 (s3), but its certificate "CN=s2" belongs to another host', 3, login("zk/s3@R")],
    ['its principal "zk/s9@R" names a host that is in no server.N line', 9, login("zk/s9@R")],
    ["the limit is 65536 bytes", 2, hex("5f2435013501edcc 00000000 00010001")],
    ["did not end after 5 challenges", 2, Buffer.concat(Array(6).fill(login("")))],
  ])("forwards nothing, and logs once: %s", async (line, sid, sasl) => {
    const { send, state, log } = await guardedPort(admit, SASL_REQUIRED, "s2");
    for (const _ of [1, 2]) await send(...order(claim(sid), sasl));
    expect(state).toMatchObject({ passed: [], closed: 2 });
    expect(log.messages("warn")).toEqual([expect.stringContaining(line)]);
  });

  it.each([
    ["s2", "false", true],
    ["s9", "false", false],
    ["s9", "true", true],
  ])(
    "a new server with a certificate for %s, reconfigEnabled=%s: admitted %s",
    async (host, reconfigEnabled, isAdmitted) => {
      const { send, state, log } = await guardedPort(admit, { ...SASL_REQUIRED, reconfigEnabled }, host);
      await send(...order(claim(9), login("zk/s2@R")));
      expect(state.passed).toEqual(isAdmitted ? [...claim(9)] : []);
      expect(log.messages("warn").join().includes("server 9 is not in the configuration")).toBe(!isAdmitted);
    },
  );

  it.each(["0.0.0.0", "::"])("checks a server at %s once a reconfig gives it a host", async (host) => {
    const { send, state, admission } = await guardedPort(
      admit,
      { ...SASL_REQUIRED, reconfigEnabled: "true" },
      "s2",
    );
    const { committed } = viewOf(3);
    const addresses = [{ host, quorumPort: 2888, electionPort: 3888 }];
    const servers = committed.servers.with(2, { ...committed.servers[2]!, addresses });
    state.view = { committed: { ...committed, servers }, lastSeen: null };
    await send(...order(claim(3), login("zk/s2@R")));
    expect(state.passed).toEqual([...claim(3)]);
    admission.review(() => expect.unreachable());
    state.view = viewOf(3);
    const reason = await new Promise((resolve) => admission.review((_, line) => resolve(line)));
    expect(reason).toContain("it claims to be server 3 (s3)");
  });

  it("checks a joining server again when a reconfig gives its id a host", async () => {
    const { send, state, admission } = await guardedPort(admit, {
      ...SASL_REQUIRED,
      reconfigEnabled: "true",
    });
    await send(...order(claim(4), login("zk/s2@R")));
    expect(state.passed).toEqual([...claim(4)]);
    state.view = viewOf(4);
    const reason = await new Promise((resolve) => admission.review((_, line) => resolve(line)));
    expect(reason).toContain("it claims to be server 4 (s4)");
  });
});

describe("a peer that stops sending", () => {
  it.each([
    ["is admitted if the login is optional", SASL_STEPS[2]!, { passed: [...initialMessage(2)], closed: 0 }],
    ["is closed if the login is required", SASL_REQUIRED, { passed: [], closed: 1 }],
  ])("%s", async (_, settings, outcome) => {
    const { send, state, clock } = await guardedPort("admitVoter", settings);
    await send(initialMessage(2));
    await clock.advance(TIMEOUT_MS);
    expect(state).toMatchObject(outcome);
  });

  it("makes room for a real server, and is closed with the port", async () => {
    const { send, state, listener, clock } = await guardedPort("admitLearner");
    for (let count = 0; count < 256; count++) await send();
    await send(login("zk/s2@R"), followerInfo(2));
    expect(state).toMatchObject({ passed: [...followerInfo(2)], closed: 1 });
    await listener.close();
    await clock.advance(1);
    expect(state.closed).toBe(256);
  });
});

it.each([null, 'realm="r",nonce="n",charset=utf-8,algorithm=md5-sess'])(
  "a dialed server cannot skip its own proof by reporting success with the token %s",
  async (token) => {
    const own = { username: "peer", password: new Secret("s3cr3t") };
    const initiators = await openInitiators(
      { users: new Map(), own, kerberos: undefined, foreignModules: [] },
      { digestService: "s", digestRealm: "r", kerberosConfigFile: null, rng: createPrng(1) },
    );
    const held = new HeldLink(new FakeNetLink());
    held.received(
      encodeAuthStep({ status: AuthStatus.success, token: token === null ? null : Buffer.from(token) }),
    );
    await expect(logIn(held, initiators.begin(""))).rejects.toThrow(
      token === null ? "login failed" : "without proving",
    );
  },
);

describe("Kerberos principals", () => {
  it.each([
    "eve@R",
    "s2@R",
    "zk/s2",
    "zk@s2@R",
    "zk/s2/x@R",
    "zk/s2@",
    "/s2@R",
    "eve\\/s2@R",
    "zk/s2.other@R",
    "",
  ])("%j is never a server", (principal) =>
    expect(principalRejection(principal, 2, viewOf(3), "zk/s2")).toContain("its principal"),
  );

  it("may be shared by all servers unless the service principal has _HOST", () => {
    expect(principalRejection("zk/s1@R", 2, viewOf(3), "zk/s1")).toBeUndefined();
    expect(principalRejection("zk/s1@R", 2, viewOf(3), "zk/_HOST")).toBeDefined();
    expect(["zk/_HOST", "zk/_HOST@R", "zk/s1"].map((each) => servicePrincipalAt(each, "S2"))).toEqual([
      "zk/s2",
      "zk/s2@R",
      "zk/s1",
    ]);
  });
});

it.each([
  ["learner/s2@R", SASL_REQUIRED, true],
  ["zk/s2@R", SASL_REQUIRED, true],
  ["HTTP/s2@R", SASL_REQUIRED, false],
  ["learner/s2@OTHER", SASL_REQUIRED, false],
  ["other/s2@R", SASL_STEPS[1]!, true],
])(
  "the service and the realm of %s are checked if a login is required (%#)",
  async (name, settings, passes) => {
    const { send, state } = await guardedPort("admitLearner", settings);
    await send(login(name), followerInfo(2));
    expect(state.passed).toEqual(passes ? [...followerInfo(2)] : []);
  },
);

it("an observer is admitted as a follower is", async () => {
  const { send, state } = await guardedPort("admitLearner");
  const observerInfo = hex("00000010 0000000000000000 00000008 0000000000000002 ffffffff");
  await send(login("zk/s2@R"), observerInfo);
  expect(state).toMatchObject({ passed: [...observerInfo], closed: 0 });
});

it("a learner whose first packet does not identify it is rejected", async () => {
  const { send, state, log } = await guardedPort("admitLearner");
  await send(login("zk/s2@R"), hex("00000003 0000000000000000 00000008 0000000000000002 ffffffff"));
  expect(state).toMatchObject({ passed: [], closed: 1 });
  expect(log.messages("warn")).toEqual([expect.stringContaining("has no server id")]);
});

it("a login that takes too long is logged", async () => {
  const { send, clock, log } = await guardedPort("admitLearner");
  await send();
  await clock.advance(TIMEOUT_MS + 1);
  expect(log.messages("warn")).toEqual([expect.stringContaining(`did not finish within ${TIMEOUT_MS} ms`)]);
});

function holding(...parts: Uint8Array[]) {
  const link = Object.assign(new FakeNetLink(), {
    certificate: { subject: "CN=other", alternativeNames: [] },
  });
  const held = new HeldLink(link);
  for (const part of parts) held.received(part);
  return { link, held };
}

function authorizing(options: Overrides<PeerAuthorizerOptions>) {
  const timer = new VirtualClock();
  return {
    timer,
    authorizer: new PeerAuthorizer(
      override<PeerAuthorizerOptions>(
        {
          ensemble: newConfig().ensemble,
          timer,
          view: () => viewOf(3),
          acceptors: undefined,
          certifies: undefined,
        },
        options,
      ),
    ),
  };
}

it("the limit before an admission applies to the sum of the packets", () => {
  const half = new Uint8Array(320 * 1024);
  expect(
    [holding(half, half), holding(half, half, Buffer.of(1))].map(({ link }) => link.isDestroyed),
  ).toEqual([false, true]);
});

it.each([
  ["is required", true, 0],
  ["has begun", false, 3],
])("a slow login is awaited if it %s", async (_name, serverRequires, sent) => {
  const { timer, authorizer } = authorizing({ acceptors, ensemble: { sasl: { serverRequires } } });
  const token = login("zkquorum/s2@R");
  const { held } = holding(initialMessage(2), token.subarray(0, sent));
  const admitted = authorizer.admitVoter(held);
  await hasSettled(admitted);
  await timer.advance(3000);
  expect(await hasSettled(admitted)).toBe(false);
  held.received(token.subarray(sent));
  await admitted;
});

it("each joining server is checked once, when a reconfig gives it a host", async () => {
  let size = 3;
  const { authorizer } = authorizing({
    ensemble: { allowsReconfig: true },
    view: () => viewOf(size),
    certifies: async () => false,
  });
  for (const sid of [6, 4, 5]) await authorizer.admitVoter(holding(initialMessage(sid)).held);
  for (size of [4, 5, 6]) {
    const rejected = vi.fn();
    authorizer.review(rejected);
    await nextTurn();
    expect(rejected.mock.calls.map(([, reason]) => reason)).toEqual([
      expect.stringContaining(`server ${size}`),
    ]);
  }
});

it("a member with a wildcard address needs no certificate for a host", async () => {
  const view = () => ({ committed: parseValidatedMembership("server.2=0.0.0.0:1:2"), lastSeen: null });
  const { authorizer } = authorizing({ view, certifies: async () => false });
  await authorizer.admitVoter(holding(initialMessage(2)).held);
  await expect(authorizer.admitVoter(holding(initialMessage(3)).held)).rejects.toThrow(
    "not in the configuration",
  );
});

it("canonical names are awaited before the login and before the check of the id", async () => {
  const lookups = new HeldCalls();
  const { authorizer } = authorizing({
    acceptors,
    principalHosts: { refresh: lookups.call, nameOf: (host: string) => `${host}.real` },
  });
  const admitted = authorizer.admitVoter(holding(initialMessage(2), login("zk/s2.real@R")).held);
  for (const lookup of [0, 1]) {
    expect([await hasSettled(admitted), lookups.count]).toEqual([false, lookup + 1]);
    await lookups.resolve(lookup);
  }
  await admitted;
});

it.each(combinations([0, 1], [0, 1]))(
  "the canonical principal of server %i acts as server %i only if they are the same",
  (owner, sid) => {
    const view = { committed: parseValidatedMembership("server.0=s0:1:2\nserver.1=s1:1:2"), lastSeen: null };
    expect(
      principalRejection(`zk/s${owner}.real@R`, sid, view, "zk/_HOST", (host) => `${host}.real`) ===
        undefined,
    ).toBe(owner === sid);
  },
);

it("a login may take five challenges", async () => {
  const { held } = holding(...Array(5).fill(login("")), login("user"));
  expect(await acceptLogin(held, acceptors.begin(), () => undefined)).toBe("user");
});

it("a rejected login is sent the mechanism's explanation", async () => {
  const { held, link } = holding(login("user"));
  const token = Buffer.from("clock skew");
  await expect(
    acceptLogin(
      held,
      { respond: async () => ({ kind: "rejected", reason: "late", token }) },
      () => undefined,
    ),
  ).rejects.toThrow("late");
  expect(link.sent).toEqual(Buffer.from(encodeAuthStep({ status: AuthStatus.error, token })));
});

it.each([
  ["without proving", [encodeAuthStep({ status: AuthStatus.success, token: null })]],
  ["quorum.auth.enableSasl", [followerInfo(1)]],
  ["after 5 challenges", Array(6).fill(login("more"))],
])("a dialer that still has a token to send reports: %s", async (message, replies) => {
  const initiator = {
    explainRejection: () => "",
    close() {},
    isComplete: false,
    start: async () => Buffer.of(1),
    async respond() {
      initiator.isComplete = true;
      return Buffer.of(2);
    },
  };
  await expect(logIn(holding(...replies).held, initiator)).rejects.toThrow(message);
});

it("a full log of rejections still counts the interruptions of a known IPv6 host", () => {
  const log = new RecordedLog();
  const rejections = new RejectionLog(log, new VirtualClock());
  rejections.interrupted("[::1]:1", "reset");
  for (const host of range(1, 300)) rejections.rejected(`h${host}:1`, "unknown");
  for (const port of range(2, 5)) rejections.interrupted(`[::1]:${port}`, "reset");
  expect(log.messages("warn").slice(255)).toEqual(["refused a server connection from [::1]: reset"]);
});
