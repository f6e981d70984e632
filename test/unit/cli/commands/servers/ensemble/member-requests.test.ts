import { afterEach, expect, test, vi } from "vitest";
import { Client } from "../../../../../../src/client/client.ts";
import type { MemberRequest } from "../../../../../../src/core/members/member-change.ts";
import { MemberLocator } from "../../../../../../src/monitor/member-locator.ts";
import { MemberEditor } from "../../../../../../src/server/joining/member-editor.ts";
import { replacePauses } from "../../../../../support/cli/directories.ts";
import { runMenagerie } from "../../../../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../../../../support/clients/action-world.ts";
import { server, statesOf } from "../../../../../support/core/member-states.ts";

const world = actionWorld();
afterEach(() => void vi.restoreAllMocks());

/** Runs `menagerie member` on an ensemble that passes through these states, and records what it requests. */
async function run(line: string, ...states: string[]) {
  const requests: MemberRequest[] = [];
  const read = vi
    .spyOn(MemberEditor.prototype, "memberStates")
    .mockRejectedValue(new Error("read too often"));
  for (const ensemble of states) read.mockResolvedValueOnce(statesOf(ensemble));
  vi.spyOn(MemberEditor.prototype, "change").mockImplementation(async (requestFor) => {
    const members = statesOf("3 voters").membership;
    requests.push(requestFor(members));
    return { summary: "it", isChange: true, members };
  });
  replacePauses();
  const result = await runMenagerie(["member", ...line.split(" "), "--server", world.server.connectString]);
  return { ...result, requests, reads: read.mock.calls.length };
}

test.each([
  ["remove 0 2", { kind: "remove", ids: [0, 2] }],
  ["remove --above 1", { kind: "remove", ids: [2, 3] }],
  ["replace 2 0", { kind: "replace", id: 2, by: 0 }],
  ["replace 2 zk9:2888:3888;2181", { kind: "move", server: server(2, "participant", "zk9") }],
  ["add 4 [::1]:1:2|zk-4:1:2", { kind: "add", server: { id: 4, addresses: [{}, { host: "zk-4" }] } }],
])("%s requests its change", async (line, request) => {
  const close = vi.spyOn(Client.prototype, "close");
  expect(await run(line)).toMatchObject({ code: 0, requests: [request] });
  expect(close).toHaveBeenCalled();
});

test.each(["remove", "remove 1 --above 2", "remove 1x", "add 4 zk4", "add 4 zk4:1:2|0.0.0.0:1:2"])(
  "%s requests nothing",
  async (line) => {
    expect(await run(line)).toMatchObject({ code: 1, requests: [] });
  },
);

test.each([
  [
    "4",
    ["3 voters, 1 stopped observer", "3 voters, 1 lagging observer", "3 voters, 1 observer"],
    "Waiting until server 4 has caught up.\n",
  ],
  ["4 --json", ["3 voters, 1 lagging observer", "3 voters, 1 observer"], ""],
  ["4", ["3 voters, 1 observer"], ""],
  ["9", ["3 voters, 1 lagging observer"], ""],
])("promote %s --wait polls through %j", async (args, states, err) => {
  expect(await run(`promote ${args} --wait 600`, ...states)).toMatchObject({
    code: 0,
    err,
    reads: states.length,
    requests: [{ kind: "promote" }],
  });
});

test("list marks only serving members as behind, and does not call the leader of its followers down", async () => {
  expect(
    JSON.parse((await run("list --json", "2 voters, 1 stopped voter, 1 lagging observer")).out),
  ).toMatchObject({
    voters: 3,
    tolerates: 0,
    members: [false, false, false, true].map((isBehind) => ({ isBehind })),
  });
  // The followers have a leader, so the silent voter serves.
  expect((await run("list", "2 voters, 1 stopped voter, 1 lagging observer")).out).toMatch(
    /not reachable from here +- .*follower, behind +0x63.*a quorum serves/s,
  );
});

test.each([
  [1, 2],
  [2, undefined],
])(
  "list through a leader with %d followers in sync, which are hidden, reports any loss",
  async (followers, inSync) => {
    vi.spyOn(MemberLocator.prototype, "word").mockResolvedValue(`zk_synced_followers\t${followers}\n`);
    const states = statesOf("1 voter, 2 stopped voters");
    const probes = new Map(states.probes).set(1, { ...states.probes.get(1)!, state: "leader" });
    vi.spyOn(MemberEditor.prototype, "memberStates").mockResolvedValue({ ...states, probes });
    const list = (...flags: string[]) =>
      runMenagerie(["member", "list", "--server", world.server.connectString, ...flags]);
    expect(JSON.parse((await list("--json")).out).votersInSync).toBe(inSync);
    expect((await list()).out.includes("degraded: the leader has 2 of 3 voters in sync")).toBe(
      inSync !== undefined,
    );
  },
);
