import { LAST_RELEASE } from "../../../test/support/release/releases.ts";
import type { Drill, DrillSetup } from "../drill.ts";
import type { Operator } from "../operator.ts";
import { foreignFiles } from "../site/foreign-files.ts";
import * as act from "./actions.ts";

const ACTIONS = { ...act };
type Actions = typeof ACTIONS;

/** The name of a function of actions.ts, and its arguments after the operator. */
export type PlannedStep = {
  [Name in keyof Actions]: Actions[Name] extends (op: Operator, ...args: infer Args) => unknown
    ? [Name, ...Args]
    : never;
}[keyof Actions];

/** A generated drill, as plain data. */
export interface DrillPlan {
  readonly name: string;
  readonly setup: DrillSetup;
  readonly steps: readonly PlannedStep[];
}

const SUMMARY = "A generated sequence of steps.";

/** The drill ends by starting all members, so that a sequence cannot fail just because it left them stopped. */
export function drillOf({ name, setup, steps }: DrillPlan): Drill {
  return {
    name,
    summary: SUMMARY,
    ...setup,
    async run(op) {
      // Running the other ensemble takes a while, which must not lengthen an outage.
      for (const step of steps) if (step[0] === "foreignDirectory") await foreignFiles(op.site, step[2]);
      for (const [action, ...args] of steps) {
        op.note(`== ${action} ${JSON.stringify(args)}`);
        await (ACTIONS[action] as (op: Operator, ...args: unknown[]) => Promise<unknown>)(op, ...args);
      }
      await op.start();
    },
  };
}

/** The source of a file for named/ that does the same as {@link drillOf}. */
export function sourceOf(plan: DrillPlan): string {
  const releases = JSON.stringify(plan).includes(`"${LAST_RELEASE}"`) ? [LAST_RELEASE] : [];
  const fields = {
    name: plan.name,
    summary: SUMMARY,
    ...plan.setup,
    ...(releases.length > 0 ? { releases } : {}),
  };
  const text = (value: unknown): string => JSON.stringify(value).replaceAll(/(?<=\d),/g, ", ");
  return [
    'import type { Drill } from "../drill.ts";',
    'import * as act from "../generator/actions.ts";',
    "",
    "export const DRILLS: readonly Drill[] = [",
    "  {",
    ...Object.entries(fields).map(([key, value]) => `    ${key}: ${text(value)},`),
    "    async run(op) {",
    ...plan.steps.map(
      ([action, ...args]) => `      await act.${action}(${["op", ...args.map(text)].join(", ")});`,
    ),
    "      await op.start();",
    "    },",
    "  },",
    "];",
    "",
  ].join("\n");
}
