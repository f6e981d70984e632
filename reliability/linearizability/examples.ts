import type { Model, ObjectOperation } from "../../sim/objects/operation-recorder.ts";
import type { CheckVerdict } from "../reports/report.ts";
import { checkObjects } from "./checker.ts";

/** In a history, ";" separates sequential operations and "|" concurrent ones. "=" gives the result. */
type Example = readonly [model: Model, anomaly: string, illegal: string, legal: string];

/** Each anomaly has a history that shows it, and a similar history that is legal. */
const EXAMPLES: readonly Example[] = [
  ["register", "stale read", "write a=OK; write b=OK; read=a", "write a=OK; write b=OK | read=a"],
  ["register", "invented value", "read=a; write a", "write a; read=a"],
  ["register", "write undone", "write a; read=a; read=", "write a; read=; read=a"],
  ["register", "wrong comparison", "write a=OK; compareAndSet b c=OK", "write a=OK; compareAndSet a c=OK"],
  ["set", "lost element", "add 1=OK; add 2=OK; read=2", "add 1; add 2=OK; read=2"],
  ["set", "added twice", "add 1=OK | add 1=OK", "add 1=NODEEXISTS | add 1=OK"],
  ["set", "element returns", "add 1=OK; remove 1=OK; read=1", "add 1=OK; remove 1=OK; read="],
  [
    "counter",
    "lost update",
    "incrementTo 1=OK | incrementTo 1=OK",
    "incrementTo 1=OK | incrementTo 1=BADVERSION",
  ],
  ["counter", "skipped count", "incrementTo 2=OK", "incrementTo 1; incrementTo 2=OK"],
  ["lock", "two holders", "acquire a=OK; acquire b=OK; expire a", "acquire a=OK; expire a; acquire b=OK"],
  ["lock", "released by another", "acquire a=OK; release b=OK", "acquire a=OK; release a=OK"],
  ["lock", "refused while free", "acquire a=NODEEXISTS", "acquire b; acquire a=NODEEXISTS"],
  [
    "queue",
    "wrong order",
    "enqueue a=OK; enqueue b=OK; dequeue b=OK",
    "enqueue a=OK | enqueue b=OK; dequeue b=OK",
  ],
  [
    "queue",
    "taken twice",
    "enqueue a; dequeue a=OK | dequeue a=OK",
    "enqueue a; dequeue a=OK | dequeue a=NONODE",
  ],
  ["queue", "lost item", "enqueue a=OK; read=", "enqueue a=OK; dequeue a; read="],
];

function parse(model: Model, object: string, history: string): ObjectOperation[] {
  return history.split("; ").flatMap((step, index) =>
    step.split(" | ").map((text, client) => {
      const [request, result] = text.split("=");
      const [name, ...args] = request!.split(" ");
      const call = 2 * index + 1;
      return {
        model,
        object,
        client,
        name: name!,
        args,
        call,
        ...(result !== undefined && { result, return: call + 1 }),
      };
    }),
  );
}

/** Verifies that the checker rejects each known anomaly and accepts its legal counterpart. */
export function checkExamples(): CheckVerdict {
  const findings = EXAMPLES.flatMap(([model, anomaly, illegal, legal]) => {
    const verdicts = checkObjects([...parse(model, "illegal", illegal), ...parse(model, "legal", legal)]);
    const isRight = verdicts.illegal === "Illegal" && verdicts.legal === "Ok";
    return isRight ? [] : [`${model}, ${anomaly}: ${JSON.stringify(verdicts)}`];
  });
  return {
    check: "the checker rejects known anomalies",
    scope: `${EXAMPLES.length} pairs of histories`,
    findings,
  };
}
