import assert from "node:assert/strict";
import { connect, type EnsembleConfig } from "../../src/client/index.ts";
import type { ConfiguredRole } from "../../test/support/ensemble/ensemble-files.ts";
import { until } from "../../test/support/until.ts";
import type { Machine } from "./machine.ts";
import type { PowerRun, Trigger } from "./power-run.ts";

const DEADLINE_MS = 60_000;

export const inWrite = (machine: Machine): Trigger => ({ machine, paths: /\/log\./, stepsMax: 20 });

/** Cuts all machines. Only a majority returns at first, so that no third copy can hide a loss. */
async function blackout(run: PowerRun, trigger: Trigger): Promise<void> {
  await run.cut(run.machines, trigger);
  await run.recover(run.without(run.pick(run.machines)));
}

function configOf({ server }: Machine): Promise<EnsembleConfig> {
  const read = async (): Promise<EnsembleConfig> => {
    await using client = await connect(server.address);
    await client.sync("/");
    return await client.config();
  };
  return until(`the configuration of server ${server.sid}`, read, DEADLINE_MS);
}

const roleIn = ({ members }: EnsembleConfig, { server }: Machine): ConfiguredRole | undefined =>
  members.find(({ id }) => id === String(server.sid))?.role;

/** Resolves with whether the change was acknowledged. */
async function changeRole(run: PowerRun, { server }: Machine, role: ConfiguredRole): Promise<boolean> {
  await using client = await connect((await run.leader()).server.address);
  return await client.reconfig({ joining: server.serverLine(role) }).then(
    () => true,
    () => false,
  );
}

/** Cuts all machines while one rewrites its configuration, and then completes the change. */
async function cutReconfig(run: PowerRun, target: Machine, role: ConfiguredRole): Promise<void> {
  const trigger = { machine: run.pick(run.machines), paths: /^\/(zoo\.cfg|$)/, stepsMax: 14 };
  const [isAcknowledged] = await Promise.all([
    changeRole(run, target, role),
    run.cut(run.machines, trigger).then(() => run.recover()),
  ]);
  const [first, ...others] = await Promise.all(run.machines.map(configOf));
  for (const { text } of others) assert.equal(text, first!.text, "the servers have different configurations");
  if (roleIn(first!, target) === role) return;
  assert(!isAcknowledged, "an acknowledged reconfig is lost");
  await until("the reconfig is repeated", () => changeRole(run, target, role), DEADLINE_MS);
  await run.recover();
}

/** Each scenario begins with three serving voters, and may leave machines off. */
export const SCENARIOS: Readonly<Record<string, (run: PowerRun) => Promise<void>>> = {
  write: (run) => blackout(run, inWrite(run.pick(run.machines))),
  snapshot: (run) => blackout(run, { machine: run.pick(run.machines), paths: /snapshot/, stepsMax: 6 }),
  async election(run) {
    const leader = await run.leader();
    const followers = run.without(leader);
    await Promise.all([
      run.cut(followers, { machine: run.pick(followers), paths: /Epoch/, stepsMax: 4 }),
      run.cut([leader], inWrite(leader)),
    ]);
    await run.recover(run.without(run.pick(run.machines)));
  },
  async synchronisation(run) {
    const machine = run.pick(run.machines);
    await run.cut([machine], inWrite(machine));
    await run.recover(run.without(machine));
    await run.switchOn([machine]);
    await blackout(run, { machine, paths: /version-2/, stepsMax: 30 });
  },
  async reconfig(run) {
    const target = run.pick(run.machines);
    for (const role of ["observer", "participant"] as const) await cutReconfig(run, target, role);
  },
};
