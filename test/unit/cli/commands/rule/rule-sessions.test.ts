import { afterEach, expect, test, vi } from "vitest";
import { withMemberSessions } from "../../../../../src/cli/commands/rule/member-sessions.ts";
import { Client } from "../../../../../src/client/client.ts";
import { EnsembleMembers } from "../../../../../src/monitor/ensemble-members.ts";
import { CONFIG_PATH } from "../../../../../src/protocol/path.ts";
import { invocationOf } from "../../../../support/cli/run-menagerie.ts";
import { actionWorld, LOST, lose } from "../../../../support/clients/action-world.ts";
import { statWith } from "../../../../support/clients/replies.ts";
import { scriptedMember } from "../../../../support/monitor/scripted-member.ts";

const world = actionWorld();
afterEach(() => void vi.restoreAllMocks());

/** The addresses of an ensemble of three answer with these ids. A member without an id knows no rules. */
async function membersWith(ids: (number | undefined)[]) {
  const address = world.server.connectString;
  const missing = await world.zk.get("/missing").catch((error) => error);
  const config = [1, 2, 3].map((id) => `server.${id}=host${id}.invalid:2888:3888:participant`).join("\n");
  const sessions = new Set<Client>();
  vi.spyOn(EnsembleMembers.prototype, "all").mockResolvedValue(
    ids.map(() => ({ ...scriptedMember({}), address })),
  );
  vi.spyOn(Client.prototype, "get").mockImplementation(async function (this: Client, path: string) {
    sessions.add(this);
    if (path === CONFIG_PATH) return { stat: statWith(), data: Buffer.from(config) };
    const serverId = ids.pop();
    if (serverId === undefined) throw missing;
    return { stat: statWith(), data: Buffer.from(JSON.stringify({ serverId })) };
  });
  return { sessions, invocation: invocationOf([], { server: address }) };
}

test("a member with two addresses counts once, and one without rules is not missing", async () => {
  const { invocation } = await membersWith([1, 1, undefined]);
  await withMemberSessions(invocation, async ({ clients, warnings }) => {
    expect(clients.length).toBe(1);
    expect(warnings).toEqual([expect.any(String), expect.stringContaining("1 of 3 members")]);
    return 0;
  });
});

test("every session is closed after a failure, also those that were not used", async () => {
  const { invocation, sessions } = await membersWith([1, undefined]);
  await expect(withMemberSessions(invocation, lose)).rejects.toBe(LOST);
  expect([...sessions].map(({ state }) => state)).toEqual(["closed", "closed", "closed"]);
});
