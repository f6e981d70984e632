// The mutation operators.

/** The parts of an ESTree node that the operators read. */
export interface SyntaxNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly operator?: string;
  readonly callee?: SyntaxNode;
  readonly arguments?: readonly SyntaxNode[];
  readonly right?: SyntaxNode;
  readonly test?: SyntaxNode;
  readonly consequent?: SyntaxNode;
  readonly body?: readonly SyntaxNode[];
}

type TextOf = (node: SyntaxNode) => string;
type Edit = { readonly node: SyntaxNode; readonly replacement: string } | undefined;

const OTHER_EVENT = new Map([
  ["WatchEventType.NodeCreated", "WatchEventType.NodeDeleted"],
  ["WatchEventType.NodeDeleted", "WatchEventType.NodeCreated"],
  ["WatchEventType.NodeDataChanged", "WatchEventType.NodeChildrenChanged"],
  ["WatchEventType.NodeChildrenChanged", "WatchEventType.NodeDataChanged"],
]);

function swapWatchEvent(node: SyntaxNode, textOf: TextOf): Edit {
  const replacement = node.type === "MemberExpression" ? OTHER_EVENT.get(textOf(node)) : undefined;
  return replacement === undefined ? undefined : { node, replacement };
}

/** The txn log never calls `sync`. It opens its files so that each write is durable, and that is a sync too. */
function leaveOutSync(node: SyntaxNode, textOf: TextOf): Edit {
  if (node.operator === "|" && textOf(node.right!) === "O_DSYNC")
    return { node: node.right!, replacement: "0" };
  if (node.type !== "CallExpression") return undefined;
  const callee = textOf(node.callee!);
  if (/\.(sync|syncDirectory)$/.test(callee)) return { node, replacement: "Promise.resolve()" };
  if (/\.(fsync|fdatasync)$/.test(callee))
    return { node, replacement: `${textOf(node.arguments![1]!)}(null)` };
  if (callee.endsWith(".createDurable"))
    return { node, replacement: textOf(node).replace(".createDurable", ".create") };
  return undefined;
}

/** Makes an early-exit guard never trigger, and any other branch always run. */
function removeEpochCheck(node: SyntaxNode, textOf: TextOf): Edit {
  if (node.type !== "IfStatement" || !/epoch/i.test(textOf(node.test!))) return undefined;
  const branch = node.consequent!;
  const last = branch.type === "BlockStatement" ? branch.body!.at(-1) : branch;
  const leaves = /^(Return|Throw|Continue|Break)Statement$/.test(last?.type ?? "");
  return { node: node.test!, replacement: String(!leaves) };
}

function turnComparison(node: SyntaxNode, textOf: TextOf): Edit {
  const compares = node.type === "BinaryExpression" && /^([<>]=?|[!=]==)$/.test(node.operator!);
  return compares ? { node, replacement: `!(${textOf(node)})` } : undefined;
}

/** `share` is an operator's fraction of a sample. Comparisons, which far outnumber the others, fill the rest. */
export const OPERATORS = {
  "watch event swapped": { edit: swapWatchEvent, share: 1 / 12 },
  "sync left out": { edit: leaveOutSync, share: 1 / 8 },
  "epoch check removed": { edit: removeEpochCheck, share: 1 / 8 },
  "comparison turned round": { edit: turnComparison, share: 1 },
};

/** The name of an operator, as reports print it. */
export type OperatorName = keyof typeof OPERATORS;
