// The mutation operators.

/** The parts of an ESTree node that the operators read. */
export interface SyntaxNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly operator?: string;
  readonly callee?: SyntaxNode;
  readonly arguments?: readonly SyntaxNode[];
  readonly left?: SyntaxNode;
  readonly right?: SyntaxNode;
  readonly expression?: SyntaxNode;
  readonly value?: SyntaxNode;
  readonly shorthand?: boolean;
  readonly alternate?: SyntaxNode | null;
  readonly test?: SyntaxNode;
  readonly consequent?: SyntaxNode;
  readonly body?: readonly SyntaxNode[];
}

type TextOf = (node: SyntaxNode) => string;
/** `key` is set for a shorthand property, which needs its name once its value is no longer a plain variable. */
type Edit = { readonly node: SyntaxNode; readonly replacement: string; readonly key?: string } | undefined;

/** The nodes that enclose a node, innermost first. */
type Ancestors = readonly SyntaxNode[];

interface Operator {
  edit(node: SyntaxNode, textOf: TextOf, ancestors: Ancestors): Edit;
  /** Its fraction of a sample. The last operator of a set fills the rest. */
  readonly share: number;
}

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

const isCall = (node: SyntaxNode | undefined): node is SyntaxNode =>
  node?.type === "CallExpression" || node?.type === "NewExpression";

/** Code outside functions runs while its module loads, when no mutant is switched on. */
const isInFunction = (ancestors: Ancestors): boolean =>
  ancestors.some(({ type }) => type.includes("Function"));

const OTHER_BOUNDARY: Readonly<Record<string, string>> = { "<": "<=", "<=": "<", ">": ">=", ">=": ">" };

function changeBoundary(node: SyntaxNode, textOf: TextOf, ancestors: Ancestors): Edit {
  const other = node.type === "BinaryExpression" ? OTHER_BOUNDARY[node.operator!] : undefined;
  if (other === undefined || !isInFunction(ancestors)) return undefined;
  return { node, replacement: `(${textOf(node.left!)}) ${other} (${textOf(node.right!)})` };
}

/** Drops the last of several arguments, or one property of an options object. A callback is no optional detail. */
function dropArgument(node: SyntaxNode, textOf: TextOf, ancestors: Ancestors): Edit {
  if (!isInFunction(ancestors)) return undefined;
  const [parent, grandparent] = ancestors;
  if (node.type === "Property" && parent!.type === "ObjectExpression" && isCall(grandparent)) {
    const value = node.value!;
    if (value.type === "FunctionExpression") return undefined;
    return { node: value, replacement: "undefined", ...(node.shorthand && { key: textOf(value) }) };
  }
  const isLast = isCall(parent) && parent.arguments!.length > 1 && parent.arguments!.at(-1) === node;
  return isLast && !/Function|Spread|ObjectExpression/.test(node.type)
    ? { node, replacement: "undefined" }
    : undefined;
}

/** Drops a call, an assignment, or an `if` that has no `else`. */
function dropStatement(node: SyntaxNode, _textOf: TextOf, ancestors: Ancestors): Edit {
  if (!isInFunction(ancestors)) return undefined;
  if (node.type === "IfStatement" && node.alternate === null)
    return { node: node.test!, replacement: "false" };
  if (node.type !== "ExpressionStatement" || node.expression!.callee?.type === "Super") return undefined;
  return { node: node.expression!, replacement: "undefined" };
}

/** Faults that break the guarantees for stored data. */
export const DURABILITY_OPERATORS = {
  "watch event swapped": { edit: swapWatchEvent, share: 1 / 12 },
  "sync left out": { edit: leaveOutSync, share: 1 / 8 },
  "epoch check removed": { edit: removeEpochCheck, share: 1 / 8 },
  "comparison turned round": { edit: turnComparison, share: 1 },
} satisfies Record<string, Operator>;

/** The slips of everyday programming, which are wrong only for some inputs. */
export const SLIP_OPERATORS = {
  "boundary changed": { edit: changeBoundary, share: 1 / 5 },
  "argument dropped": { edit: dropArgument, share: 3 / 10 },
  "statement dropped": { edit: dropStatement, share: 1 },
} satisfies Record<string, Operator>;

/** Operators by name. */
export type OperatorSet = Partial<Record<OperatorName, Operator>>;

export const OPERATORS = { ...DURABILITY_OPERATORS, ...SLIP_OPERATORS };

/** The name of an operator, as reports print it. */
export type OperatorName = keyof typeof OPERATORS;
