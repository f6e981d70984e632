// Unchanged clients behind `menagerie proxy`. In the run on Apache they connect directly.
import { COUNTS } from "../../../test/support/probes/client-probes.ts";
import { type Disturbance, inAll, MovingClients } from "../../../test/support/probes/moving-clients.ts";
import { ProxyProcess } from "../../../test/support/servers/proxy-process.ts";
import type { Drill } from "../drill.ts";
import { SessionGroup } from "../load/session-group.ts";
import type { Operator } from "../operator.ts";
import { eventually, must } from "../procedures.ts";

const RESTARTS = Number(process.env.DRILL_RESTARTS ?? 1);
const KILLS = Number(process.env.DRILL_KILLS ?? 3);
/** Apache's servers restart slowly, and one round already shows what its clients observe. */
const APACHE_FAULTS = 3;
const IDLE_SESSIONS = 30;
const SESSION_TIMEOUT_MS = 30_000;

const addressesOf = (op: Operator): string => op.members.map(({ address }) => address).join();

async function idleSessions(op: Operator, proxy: ProxyProcess | undefined): Promise<SessionGroup> {
  const group = new SessionGroup();
  op.groups.push(group);
  await group.open([proxy?.address ?? addressesOf(op)], IDLE_SESSIONS, SESSION_TIMEOUT_MS);
  return group;
}

/** Applies `fault` to one member after another, the leader last in each round, and starts it again. */
function unnoticed(
  name: string,
  summary: string,
  faults: number,
  fault: (op: Operator, id: number) => Promise<void> | void,
): Drill {
  return {
    name,
    summary,
    needsIdleMachine: true,
    // Compiling the clients blocks this process, so its short sessions must not exist yet.
    startsStopped: true,
    async run(op) {
      await using clients = new MovingClients(op.site.settings.directory);
      must((await op.start(2, 3)) && (await op.start(1)), "the first start");
      await op.startClients();
      await using proxy = op.isApache ? undefined : await ProxyProcess.start(addressesOf(op));
      await clients.open(addressesOf(op), proxy?.address);
      const idle = await idleSessions(op, proxy);
      const observed: Disturbance[] = [];
      let order: number[] = [];
      for (let i = 0; i < (op.isApache ? APACHE_FAULTS : faults); i++) {
        if (order.length === 0) order = [...(await op.followers()), await op.leader()];
        const id = order.shift()!;
        // Uneven pauses let some faults strike just after a member has returned.
        await op.wait((i * 370) % 1500);
        observed.push({ ...(await clients.observe()), pauseMs: 0 });
        await fault(op, id);
        observed.push(await clients.observe());
        for (const line of inAll(observed.slice(-2)).details) op.note(`  ${line}`);
        op.thaw(id);
        must(await op.start(id), `starting server ${id}`);
      }
      const { pauseMs, counts } = inAll([...observed, { ...(await clients.observe()), pauseMs: 0 }]);
      op.measure("longest pause ms", pauseMs);
      for (const [i, what] of [...COUNTS, "idle clients disconnected"].entries()) {
        op.measure(what, counts[i] ?? idle.disconnected);
        op.expect((counts[i] ?? idle.disconnected) === 0, `${what}: 0`);
      }
      if (proxy !== undefined) {
        op.measure("moves by the proxy", await proxy.figure("Moves"));
        op.note(proxy.log);
      }
      await endAfterClients(op, idle);
    },
  };
}

/** The proxy ends with the drill's steps, so its sessions are judged now. */
async function endAfterClients(op: Operator, group: SessionGroup): Promise<void> {
  await eventually(op, () => group.reconnecting === 0);
  op.expect(group.lost + group.reconnecting === 0, "every session behind the proxy is kept");
  op.groups.splice(op.groups.indexOf(group), 1);
  await Promise.all(group.clients.map((client) => client.close()));
}

export const DRILLS: readonly Drill[] = [
  unnoticed(
    "proxy-rolling-restarts",
    "Five client libraries work through a rolling restart (DRILL_RESTARTS sets more).",
    3 * RESTARTS,
    (op, id) => op.stop(id),
  ),
  unnoticed(
    "proxy-kills",
    "Five client libraries work through a kill of each member (DRILL_KILLS sets more).",
    KILLS,
    (op, id) => op.kill(id),
  ),
  unnoticed(
    "proxy-power-loss",
    "Five client libraries work while each member falls silent in turn.",
    3,
    (op, id) => op.freeze(id),
  ),
  {
    name: "proxy-killed",
    summary: "The proxy is killed and then stopped, and its clients keep their sessions.",
    needsIdleMachine: true,
    async run(op) {
      await using proxy = await ProxyProcess.start(addressesOf(op));
      const group = await idleSessions(op, proxy);
      for (const signal of ["SIGKILL", "SIGTERM"] as const) {
        const exitCode = await proxy.end(signal);
        op.expect(signal === "SIGKILL" || exitCode === 0, "a stopped proxy exits with 0");
        await proxy.launch();
        must(await eventually(op, () => group.reconnecting === 0), "reconnecting to the proxy");
      }
      await endAfterClients(op, group);
    },
  },
];
