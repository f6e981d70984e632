import { isServing } from "../../monitor/health-rules.ts";
import { znodeCountOf } from "../../monitor/read-status.ts";
import { releaseOf, type ServerReport } from "../../monitor/server-state.ts";
import type { Assessment } from "./make-plan.ts";
import type { PlannedServer } from "./plan.ts";
import { remaining } from "./readiness.ts";

const HEALTHY = [
  "Every member serves, accepts a session, and has reached the leader's zxid.",
  "There is one leader, it counts all voters in sync, and the membership is unchanged.",
  "No member has a digest mismatch.",
  "A replaced server rejects clients without a login or a certificate, if Apache did.",
  "A replaced server reports the settings that Apache reported.",
];

/** The plan as lines that an operator can review, or follow by hand. */
export function planLines({ plan, blockers, notes }: Assessment, states: readonly ServerReport[]): string[] {
  const head = [...section("Servers", states.map(serverText)), ...section("Notes", notes)];
  if (blockers.length > 0) return [...head, ...section("The ensemble cannot be migrated yet", blockers)];
  const steps = remaining(states, "Menagerie").flatMap((state, at) =>
    section(
      `Step ${at + 1}: server ${state.serverId} (${state.role})`,
      stepLines(plan.servers[states.indexOf(state)]!, state),
    ),
  );
  if (steps.length === 0) return [...head, "All servers run Menagerie already.", ""];
  return [...head, ...section("Checks before and after each step", HEALTHY), ...steps];
}

function serverText(state: ServerReport): string {
  const { name, role, numbers } = state;
  if (!isServing(state)) return `${name}: ${role}`;
  return `${name}: ${role}, ${releaseOf(state)}, ${znodeCountOf(numbers)} znodes, zxid ${state.zxid}`;
}

function stepLines({ address, commands }: PlannedServer, { role }: ServerReport): string[] {
  const by = (command: string): string => (command === "" ? "." : `: ${command}`);
  return [
    `Check its configuration: ${commands.check || "run menagerie check --strict there yourself, or give --check."}`,
    `Stop Apache${by(commands.stopApache)}`,
    `Wait until ${address} is closed and the others ${role === "leader" ? "have elected a leader" : "serve without it"}.`,
    `Start Menagerie with the same zoo.cfg${by(commands.startMenagerie)}`,
    `To go back, stop Menagerie${by(commands.stopMenagerie)}`,
    `  Then start Apache${by(commands.startApache)}`,
  ];
}

function section(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [title, ...lines.map((line) => `  ${line}`), ""];
}
