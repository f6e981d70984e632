import { parseSync, Visitor } from "rolldown/utils";

/**
 * The code that requests pass through. It leaves out values that users compare or serialise, and code that holds
 * credentials, because their private fields must stay invisible.
 */
const REQUEST_PATH = {
  include: [
    /[\\/]src[\\/](core|storage[\\/]log|server[\\/](clients|disk|ensemble|observability))[\\/].*\.ts$/,
    /[\\/]src[\\/](base[\\/](fifo|summary)|server[\\/]replica)\.ts$/,
    /[\\/]src[\\/]protocol[\\/](jute-reader|jute-writer|quorum-stream|frame)\.ts$/,
    /[\\/]src[\\/]transport[\\/]server-links[\\/]node-link\.ts$/,
  ],
  exclude: /[\\/](auth|sasl|security)[\\/]/,
};

export function isOnRequestPath(path) {
  // The folders above the checkout may have any name.
  const own = path.replace(/^.*(?=[\\/]src[\\/])/, "");
  return REQUEST_PATH.include.some((pattern) => pattern.test(own)) && !REQUEST_PATH.exclude.test(own);
}

/**
 * Rewrites the classes of a TypeScript module to the form that V8 runs fastest (decision 31): the
 * constructor assigns every field, and a private `#name` becomes the ordinary `$name`. A derived class keeps its private
 * names, which could collide with those of its base. Every line keeps its number.
 */
export function withPlainClasses(source) {
  const edits = [];
  const classes = [];
  const enter = (node) =>
    classes.push({ isDerived: node.superClass !== null, assigned: assignedFields(node) });
  const exit = () => classes.pop();
  new Visitor({
    ClassDeclaration: enter,
    ClassExpression: enter,
    "ClassDeclaration:exit": exit,
    "ClassExpression:exit": exit,
    PrivateIdentifier({ start }) {
      if (!classes[0].isDerived) edits.push({ start, end: start + 1, text: "$" });
    },
    BinaryExpression({ left }) {
      if (left.type === "PrivateIdentifier" && !classes[0].isDerived)
        throw new Error(`"#${left.name} in" needs a private name: exclude this file from plain-classes.mjs`);
    },
    // A field without a value would be dropped, and its later assignment would change the object's shape.
    PropertyDefinition({ key, value, end, declare }) {
      if (value === null && !declare && !classes.at(-1).assigned.has(nameOf(key)))
        edits.push({
          start: key.end,
          end,
          text: ` = undefined;${source.slice(key.end, end).replace(/.+/g, "")}`,
        });
    },
  }).visit(parseSync("module.ts", source).program);
  let code = source;
  for (const { start, end, text } of edits.sort((a, b) => b.start - a.start))
    code = code.slice(0, start) + text + code.slice(end);
  return code;
}

/** The fields that a class's constructor always assigns. */
function assignedFields({ body }) {
  const statements = body.body.find(({ kind }) => kind === "constructor")?.value.body.body ?? [];
  const targets = statements.map(({ expression }) => expression?.operator === "=" && expression.left);
  return new Set(
    targets
      .filter((target) => target?.object?.type === "ThisExpression")
      .map(({ property }) => nameOf(property)),
  );
}

function nameOf({ type, name }) {
  return type === "PrivateIdentifier" ? `#${name}` : name;
}
