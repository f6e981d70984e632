import { InvariantError } from "../../base/invariant.ts";
import type { Request } from "./connections/connection.ts";
import type { Context } from "./context.ts";

/** One step in processing a request (`chains.ts`). It passes the request to the next stage, at once or later. */
export interface Stage {
  take(request: Request): void;
}

/** Every stage is constructed from the shared context and the next stage. */
export type StageClass = new (context: Context, next: Stage) => Stage;

/** Constructs the stages of a chain. Requests enter at the first one. */
export function connectStages(
  chain: readonly StageClass[],
  context: Context,
): readonly [Stage, ...(readonly Stage[])] {
  const stages: [Stage, ...Stage[]] = [END];
  for (const Class of [...chain].reverse()) stages.unshift(new Class(context, stages[0]));
  return stages;
}

const END: Stage = {
  take(request) {
    throw new InvariantError(`no stage has handled a request of type ${request.operation.type}`);
  },
};
