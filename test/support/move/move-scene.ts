import { allCheckers } from "../../../sim/checkers/all-checkers.ts";
import { ScriptedCluster, type ScriptedClusterOptions } from "../../../sim/damage/scripted-cluster.ts";
import { checkMoveInvariants } from "../../../sim/observe/move-invariants.ts";
import type { Client } from "../../../src/client/client.ts";
import { leaderOf, start, until, untilServing } from "../../simulation/script.ts";
import { RelayedApplication } from "./relayed-application.ts";

export interface MoveScene {
  readonly cluster: ScriptedCluster;
  readonly leader: number;
  readonly followers: readonly [number, number];
  /** An ordinary client of the leader. */
  readonly other: Client;
  /** Advances time until the promise has settled. */
  settled<T>(promise: Promise<T>): Promise<T>;
  wait(ms: number): Promise<void>;
  until(what: string, condition: () => boolean): Promise<void>;
  /** Connects an application to the first of these servers, by default the first follower. */
  application(sids?: readonly number[], resumed?: RelayedApplication["session"]): Promise<RelayedApplication>;
  /** Breaks its connection, and waits until it has moved or seen the loss. */
  interrupt(application: RelayedApplication, afterBytes?: number): Promise<void>;
}

/** Runs a script on three simulated servers that serve and check ACLs. Every session has a timeout of 4 s. */
export function moveScene(
  steps: (scene: MoveScene) => Promise<void>,
  options: Partial<ScriptedClusterOptions> = {},
): Promise<void> {
  checkMoveInvariants();
  const settings = ["tickTime=2000", "skipACL=no", ...(options.settings ?? [])];
  const all = { seed: 1, restartsMembers: false, checkers: allCheckers(), ...options, settings };
  return ScriptedCluster.run(all, async (cluster) => {
    start(cluster, 1, 2, 3);
    await untilServing(cluster, 1, 2, 3);
    const leader = leaderOf(cluster)!;
    const followers = [1, 2, 3].filter((sid) => sid !== leader) as [number, number];
    await steps({
      cluster,
      leader,
      followers,
      other: cluster.client([leader]).client,
      until: (what, condition) => until(cluster, what, condition),
      wait: async (ms) => void (await cluster.advanceUntil(ms, () => false)),
      async settled(promise) {
        let isSettled = false;
        promise.finally(() => (isSettled = true)).catch(() => {});
        await until(cluster, "a call is answered", () => isSettled);
        return promise;
      },
      async application(sids = [...followers, leader], resumed = undefined) {
        const application = new RelayedApplication(cluster, sids, resumed);
        await until(cluster, "the application is connected", () => application.link.server !== undefined);
        await cluster.advanceUntil(200, () => application.link.isMovable);
        return application;
      },
      async interrupt(application, afterBytes) {
        const moves = application.movedTo.length;
        application.breakAfter(afterBytes);
        await until(
          cluster,
          "the move has ended",
          () => application.movedTo.length > moves || application.loss !== undefined,
        );
      },
    });
    await until(cluster, "no checker has failed", () => true);
  });
}
