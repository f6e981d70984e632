// The procedures of docs/guides/ensemble.md, and those of Apache's guides to reconfiguration, observers and oracles.
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "../../../src/client/index.ts";
import type { Drill } from "../drill.ts";
import type { Operator } from "../operator.ts";
import { accessTo, bootstrapFromSeeds, eventually, keepHistoryOf, must, useSeeds } from "../procedures.ts";

/** Repeats a change of `menagerie member`, which is rejected until the new server has caught up. */
async function changeMembers(op: Operator, ...args: string[]): Promise<void> {
  const isAccepted = async (): Promise<boolean> => {
    const { code, text } = await op.programs.menagerie(["member", ...args, ...accessTo(op)]);
    op.note(text);
    return code === 0;
  };
  must(await eventually(op, isAccepted), `member ${args.join(" ")}`);
}

function setOracle(op: Operator, id: number, mayRunAlone: boolean): string {
  const file = join(op.server(id).directory, "oracle");
  writeFileSync(`${file}.new`, mayRunAlone ? "1" : "0");
  renameSync(`${file}.new`, file);
  return file;
}

export const DRILLS: readonly Drill[] = [
  {
    name: "convert-standalone",
    summary: "A standalone server becomes the first of three members.",
    needsIdleMachine: true,
    voters: 1,
    async run(op) {
      for (const id of [2, 3]) (await op.addServer(id)).isMember = true;
      await op.stop(1);
      for (const id of op.ids) op.listServers(id);
      await keepHistoryOf(op, 1);
      await op.start();
    },
  },
  {
    name: "grow-standalone-by-reconfig",
    summary: "A single server with reconfig grows to three members without a restart.",
    voters: 1,
    reconfig: true,
    startsStopped: true,
    async run(op) {
      op.listServers(1);
      await op.start();
      await op.startClients();
      for (const id of [2, 3]) {
        await op.addServer(id);
        await op.start(id);
        must(await op.reconfig({ add: [id] }), "the reconfig");
      }
    },
  },
  {
    name: "seeds-and-new-disk",
    summary: "An ensemble is created from seeds, and its leader then loses its whole disk.",
    reconfig: true,
    startsStopped: true,
    async run(op) {
      await bootstrapFromSeeds(op);
      const leader = await op.leader();
      await op.kill(leader);
      op.server(leader).empty();
      await op.write();
      await op.start(leader);
    },
  },
  {
    name: "switch-to-seeds",
    summary: "An ensemble switches to seeds by a rolling restart.",
    reconfig: true,
    async run(op) {
      if (!op.isApache) useSeeds(op.members, join(op.site.settings.directory, "login"), "keep the list");
      await op.rollingRestart();
    },
  },
  {
    name: "add-and-promote",
    summary: "A server is added as an observer and promoted, and a follower is removed.",
    reconfig: true,
    async run(op) {
      const server = await op.addServer(4, "observer");
      await op.start(4);
      if (op.isApache) must(await op.reconfig({ add: [4] }), "adding");
      else await changeMembers(op, "add", "4", server.fullLine().replace(/^.*=|:observer/g, ""));
      server.isMember = true;
      server.role = "participant";
      if (op.isApache) must(await op.reconfig({ add: [4] }), "promoting");
      else await changeMembers(op, "promote", "4");
      await op.settle();
      if (op.isApache) must(await op.reconfig({ remove: [1] }), "removing");
      else await changeMembers(op, "remove", "1");
      op.server(1).isMember = false;
      await op.stop(1);
    },
  },
  {
    name: "replace-member",
    summary: "A member that has failed is swapped for an observer.",
    observers: 1,
    reconfig: true,
    async run(op) {
      await op.kill(1);
      op.server(4).role = "participant";
      if (op.isApache) must(await op.reconfig({ add: [4], remove: [1] }), "the reconfig");
      else await changeMembers(op, "replace", "1", "4");
      op.server(1).isMember = false;
    },
  },
  {
    name: "reconfig-removes-leader",
    summary: "Reconfig adds a voter and removes the leader, which is later restarted by mistake.",
    reconfig: true,
    async run(op) {
      await op.addServer(4);
      await op.start(4);
      must(await op.reconfig({ add: [4] }), "adding");
      must(await op.reconfig({ remove: [3] }), "removing");
      await op.write();
      await op.restart(3);
      await op.restart(await op.leader());
    },
  },
  {
    name: "change-members-by-restarts",
    summary: "Without reconfig, one rolling restart adds a voter and another removes one.",
    async run(op) {
      (await op.addServer(4)).isMember = true;
      await op.start(4);
      await op.rollingRestart(({ id }) => op.listServers(id), [1, 2, 3]);
      // The products may have different leaders by now, and neither survives the removal of its leader.
      const removed = (await op.followers())[0]!;
      op.server(removed).isMember = false;
      await op.rollingRestart(({ id }) => op.listServers(id));
      await op.stop(removed);
    },
  },
  {
    name: "observer-masters",
    summary: "An observer receives its data from followers, each of which is restarted.",
    observers: 1,
    config: { observerMasterPort: 2191 },
    run: (op) => op.rollingRestart(undefined, [1, 2]),
  },
  {
    name: "read-only-mode",
    summary: "A server without a quorum serves reads, until the others return.",
    properties: { "readonlymode.enabled": "true" },
    // Apache opens only local sessions while it is read-only.
    config: { localSessionsEnabled: true, localSessionsUpgradingEnabled: true },
    async run(op) {
      await op.stop(2, 3);
      const isReadOnly = async (): Promise<boolean> => (await op.server(1).poll("isro")) === "ro";
      must(await eventually(op, isReadOnly), "entering read-only mode");
      const client = await connect(op.server(1).address, { readOnly: "allowed" });
      op.expect((await client.children("/")).children.length > 20, "reads are served");
      await client.close();
      await op.start(2, 3);
    },
  },
  {
    name: "local-sessions",
    summary: "Local sessions are enabled by a rolling restart.",
    run: (op) =>
      op.rollingRestart((server) =>
        server.configure({ localSessionsEnabled: true, localSessionsUpgradingEnabled: true }),
      ),
  },
  {
    name: "groups-and-weights",
    summary: "Three groups of one weighted voter each lose their leader.",
    config: { "group.1": "1", "group.2": "2", "group.3": "3", "weight.1": 1, "weight.2": 2, "weight.3": 3 },
    async run(op) {
      await op.kill(3);
      await op.write();
      await op.start(3);
    },
  },
  {
    name: "oracle",
    summary: "One of two servers fails, the oracle permits the other to continue, and the first returns.",
    voters: 2,
    startsStopped: true,
    async run(op) {
      for (const server of op.members) server.configure({ oraclePath: setOracle(op, server.id, false) });
      await op.start();
      await op.startClients();
      const [failed] = (await op.followers()) as [number];
      await op.kill(failed);
      setOracle(op, 3 - failed, true);
      op.expect(await op.write(), "the survivor accepts writes");
      await op.start(failed);
      setOracle(op, 3 - failed, false);
    },
  },
];
