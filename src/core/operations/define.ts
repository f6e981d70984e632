import { OPERATIONS, type OperationName } from "../../protocol/operations/index.ts";
import type { ConnectionOperation, ReadOperation, ReadSteps, WriteOperation } from "./operation.ts";

type Kind = (typeof OPERATIONS)[OperationName]["kind"];
type NameOf<K extends Kind> = {
  [N in OperationName]: (typeof OPERATIONS)[N]["kind"] extends K ? N : never;
}[OperationName];

/**
 * Combines the server's handler for an operation with its description in `protocol/operations`. The `kind` declared
 * there determines which of the functions in this file accepts the operation's name.
 */
export function readOperation(name: NameOf<"read">, read: ReadOperation["read"]): ReadOperation {
  const { kind, opcode, counter } = OPERATIONS[name];
  return { kind, type: opcode, counter: counter.name, read, steps: undefined };
}

/** Like {@link readOperation}, for a read of many paths that can be interrupted after each. */
export function steppedReadOperation(name: NameOf<"read">, steps: ReadSteps): ReadOperation {
  const read: ReadOperation["read"] = (context, reader) => {
    const running = steps(context, reader);
    for (;;) {
      const step = running.next();
      if (step.done) return step.value;
    }
  };
  return { ...readOperation(name, read), steps };
}

export function writeOperation(
  name: NameOf<"write">,
  { prepare, respond }: Pick<WriteOperation, "prepare" | "respond">,
): WriteOperation {
  const { kind, opcode, counter } = OPERATIONS[name];
  return { kind, type: opcode, counter: counter.name, prepare, respond };
}

export function connectionOperation(
  name: NameOf<"connection">,
  handle: ConnectionOperation["handle"],
): ConnectionOperation {
  const { kind, opcode } = OPERATIONS[name];
  return { kind, type: opcode, counter: undefined, handle };
}
