import { afterEach, describe, expect, test, vi } from "vitest";
import { LastAcls } from "../../../../src/core/access/historical-acls.ts";
import { ReadPolicy } from "../../../../src/core/access/read-policy.ts";
import { sessionPassword } from "../../../../src/core/session/session-password.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { apiAccess } from "../../../../src/server/admin/api-access.ts";
import { RecentChanges } from "../../../../src/server/admin/change-feed.ts";
import { sessionsOf } from "../../../../src/server/admin/listings.ts";
import { localAccess } from "../../../../src/server/admin/local-access.ts";
import { ServerView } from "../../../../src/server/admin/server-view.ts";
import { settingsInEffect } from "../../../../src/server/admin/settings-in-effect.ts";
import { topTrafficFor } from "../../../../src/server/admin/visible-traffic.ts";
import { MemberView } from "../../../../src/server/ensemble/member-view.ts";
import { LocalConnections } from "../../../../src/transport/client-port/local-connections.ts";
import { newMachine } from "../../../support/core/pipeline-parts.ts";
import { type Overrides, override } from "../../../support/override.ts";
import {
  adminContext,
  assembleServer,
  CALLER,
  configOf,
  coreConnection,
  LOGIN,
  memberConfig,
  newConfig,
  newPeer,
  serverParts,
} from "../../../support/servers/server-parts.ts";
import { ENCRYPTION, newConnection } from "../../../support/transport/transport-parts.ts";

afterEach(() => void vi.restoreAllMocks());

const memberView = () =>
  new MemberView({ peer: newPeer(), config: memberConfig().ensemble, clientAddress: null, traffic: vi.fn() });

describe("the view", () => {
  test("shows the configuration of a standalone server without secrets", async () => {
    const textOn = (quorum: MemberView | null) =>
      new ServerView(
        serverParts({ quorum, configText: "tickTime=7\nssl.keyStore.password=hunter2\n" }),
      ).initialConfiguration();
    expect(textOn(null)).toContain("tickTime=7");
    expect(textOn(memberView())).toBeNull();
    expect(textOn(null)).not.toContain("hunter2");
  });

  test.each([0, 1, 50, 100])("sheds %i percent of the connections", async (percentage) => {
    let drawn = 0;
    const [connections, closeConnection] = [() => Array(100).fill(newConnection()), vi.fn()];
    const view = new ServerView(
      serverParts({ gateway: { connections, closeConnection }, ports: { rng: { below: () => drawn++ } } }),
    );
    expect(view.shedConnections(percentage)).toBe(percentage);
    expect(closeConnection).toHaveBeenCalledTimes(percentage);
  });

  test("resets slow syncs and proposal sizes", async () => {
    const resetProposalSizes = vi.fn();
    const parts = serverParts({ quorum: override(memberView(), { resetProposalSizes }) });
    const view = new ServerView(parts);
    parts.metrics.slowSyncs = 3;
    view.resetServerStatistics();
    expect(view.statistics().fsyncThresholdExceededCount).toBe(0);
    expect(view.statisticsResets).toBe(1);
    expect(resetProposalSizes.mock.calls).toEqual([[]]);
  });

  test.each([
    [false, 0, 1],
    [false, 1, 5],
    [true, 0, 0],
    [true, 1, 4],
  ])(
    "shows a connection (throttled: %s, output: %i) with the interest %i",
    async (isDelayed, outputBytes, interestOps) => {
      const { gateway, machine, view } = await assembleServer();
      const connection = newConnection({ id: 1, peerAddress: "127.0.0.1", isReading: true, outputBytes });
      gateway.opened(connection);
      vi.spyOn(machine(), "delays").mockReturnValue(isDelayed);
      const listed = [...view.connections()];
      gateway.closed(connection);
      expect(listed).toMatchObject([{ interestOps }]);
    },
  );

  test("lists local sessions only in an ensemble", async () => {
    const { machine } = await assembleServer();
    expect(
      (["standalone", "leader", "follower"] as const).map(
        (role) => sessionsOf(machine().sessions, role, true).local !== null,
      ),
    ).toEqual([false, true, true]);
  });

  test("audits whether a call was encrypted", async () => {
    const { view, audit } = await assembleServer({ "audit.enable": "true" });
    const operator = vi.spyOn(audit, "operator");
    view.audit("endSession", { ...CALLER, encryption: ENCRYPTION }, LOGIN, false, "0x1");
    expect(operator.mock.calls).toEqual([
      [
        {
          session: "0x1",
          operation: "endSession",
          user: "ada",
          ip: "127.0.0.1",
          result: "failure",
          isEncrypted: true,
        },
      ],
    ]);
  });
});

describe("callers of the AdminServer", () => {
  test.each([1, 2, 4, 8, 16])("need the permission %i if it is the only one asked for", async (bit) => {
    const { machine, view } = await assembleServer();
    const acl = vi.spyOn(machine().database.tree, "acl");
    for (const [perms, result] of [
      [bit, "authorized"],
      [31 - bit, "unauthorized"],
    ] as const) {
      acl.mockReturnValue([{ perms, id: { scheme: "world", id: "anyone" } }]);
      expect(view.authorize(LOGIN, bit, "/")).toBe(result);
    }
  });

  test("cannot prove to be administrators with skipACL", async () => {
    expect(adminContext({}, serverParts({}, { skipACL: "yes" })).backups.rejection(LOGIN, false)).toContain(
      "skipACL",
    );
  });

  test("see sessions of other members, with the password, and are not served without a quorum", async () => {
    const context = adminContext({}, serverParts({}, { "jute.maxbuffer": "1000" }));
    const id = new Int64(7, 7);
    context.machine().database.session(id, 6000);
    const access = apiAccess(context, () => []);
    expect(
      [sessionPassword(id), new Uint8Array(16)].map((password) => access.sessionState(id, password)),
    ).toEqual([{ timeoutMs: 6000, ephemerals: [] }, undefined]);
    expect(access.requestBytesMax).toBe(1024);
    expect(
      (["observer", "read-only"] as const).map((role) =>
        apiAccess({ ...context, machine: () => newMachine({ role }) }, () => []).isServing(),
      ),
    ).toEqual([true, false]);
  });

  test("keep their cursor of changes during an election", () => {
    expect(new RecentChanges(adminContext({ hub: { committed() {} } }).hub).read([], 7)).toEqual({
      changes: [],
      cursor: 7,
      hasGap: false,
    });
  });

  test("see the value in effect, even if it is 0", () => {
    const settings = settingsInEffect(
      newConfig({
        admin: { givenSettings: { maxClientCnxns: { text: "16", origin: { kind: "entry" } } } },
        clients: { cnxnsPerAddressMax: 0 },
      }),
    );
    expect(settings.find(({ key }) => key === "maxClientCnxns")?.value).toBe("0");
  });

  test("do not see the watchers of a path that a rule hides", async () => {
    const sessionId = new Int64(0, 7);
    const machine = newMachine({
      watches: { watchersOf: () => ({ data: [1] }) },
      connections: new Map([[1, coreConnection({ sessionId })]]),
    });
    vi.spyOn(ReadPolicy.prototype, "mayFind").mockImplementation((path) => path === "/open");
    vi.spyOn(ReadPolicy.prototype, "isAdministrator", "get").mockReturnValue(false);
    const view = new ServerView(serverParts({ machine: () => machine }));
    expect(["/open", "/hidden"].map((path) => [...view.watchersOf(path, { credentials: [] })])).toEqual([
      [[sessionId, ["data"]]],
      [],
    ]);
  });

  test("see the sum of all traffic but no path if no port admits them, even with skipACL", async () => {
    const parts = serverParts({}, { skipACL: "yes" });
    const idle = parts.traffic.top(1);
    const paths = ["/zookeeper", "/zookeeper/quota"].map((path) => ({
      path,
      requests: 1,
      bytes: 1,
      time_ms: 1,
    }));
    const top = (limit: number) => ({ ...idle, paths: paths.slice(0, limit) });
    const context = adminContext(
      {
        traffic: { top },
        endpoints: () => [{ host: "127.0.0.1", isSecure: true }],
      },
      parts,
    );
    expect(topTrafficFor(context, { caller: CALLER, credential: LOGIN }, 1).paths).toEqual([
      { path: "/", requests: 2, bytes: 2, time_ms: 2 },
    ]);
  });

  test.each([
    ["handedOver", true],
    ["failed", false],
    ["rejected", false],
  ])("have a transfer that ends as %s audited as a success: %s", async (outcome, isSuccess) => {
    vi.spyOn(LocalConnections.prototype, "ids", "get").mockReturnValue(new Set([1]));
    const connections = new Map([[1, coreConnection({ sessionId: new Int64(0, 1), ids: [] })]]);
    const view = {
      transferLeadership: async () => ({ outcome }),
      auditAs: vi.fn(),
    } satisfies Overrides<ServerView>;
    const context = adminContext({ view });
    override(context.machine(), { connections });
    const access = localAccess(context, new RecentChanges(context.hub));
    await access.transferLeadership(CALLER, "0x1", 0, true);
    expect(view.auditAs.mock.calls).toEqual([["transferLeadership", CALLER, [], isSuccess]]);
  });

  test("see a flag in hexadecimal as it was written", () => {
    const config = configOf({ maxClientCnxns: "16" });
    const givenSettings = {
      maxClientCnxns: { key: "maxClientCnxns", text: "0x10", origin: { kind: "flag" } },
    } as const;
    expect(settingsInEffect(override({ ...config }, { admin: { givenSettings } }))).toContainEqual(
      expect.objectContaining({ value: "0x10", origin: "-DmaxClientCnxns" }),
    );
  });
});

test("the recent changes show a value for a write, but not for a new ACL", async () => {
  const { machine } = await assembleServer();
  const after = {
    data: Buffer.from("a"),
    stat: { mzxid: 1 },
    acl: [{ perms: 31, id: { scheme: "world", id: "anyone" } }],
  };
  const changes = ["created", "aclChanged"].map((kind) => ({ kind, path: "/a", after, ancestorAcls: [] }));
  const recorder = { count: 2, span: { txns: [{ zxid: 1, changes }], lastAcls: new LastAcls() } };
  const feed = new RecentChanges(
    adminContext({ hub: { committed: () => ({ machine: machine(), recorder }) } }).hub,
  );
  expect(feed.read([], undefined, true).changes.map((change) => "value" in change)).toEqual([true, false]);
});
