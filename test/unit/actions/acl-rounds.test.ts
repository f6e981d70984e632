import { expect, test } from "vitest";
import { AclRounds } from "../../../src/actions/acl-rounds.ts";
import { parseAcl } from "../../../src/client/index.ts";
import { actionWorld, NEVER_ABORTED } from "../../support/clients/action-world.ts";

const world = actionWorld();

test("the final check finds new znodes, and reports those that another client has changed or hidden", async () => {
  const root = await world.plant("/kept", "/changed", "/hidden");
  const rounds = new AclRounds(world.zk, root, parseAcl("world:anyone:cra"), NEVER_ABORTED);
  const targets = ["", "/kept", "/changed", "/hidden", "/deleted"].map((name) => ({
    path: root + name,
    aversion: 0,
  }));
  await rounds.write(targets, () => {});
  await world.zk.create(`${root}/kept/new`);
  await world.protect(`${root}/changed`, "r");
  await world.protect(`${root}/hidden`, "w");

  expect(await rounds.findRemaining()).toEqual([{ path: `${root}/kept/new`, aversion: 0, isLeaf: true }]);
  expect([rounds.changed, ...rounds.rejected.values()]).toMatchObject([
    4,
    { path: `${root}/changed`, code: "BADVERSION" },
    { path: `${root}/hidden`, code: "NOAUTH" },
  ]);
});
