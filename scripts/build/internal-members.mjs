// Some exported types refer to internal classes, whose members are thereby published. These must not grow.

/** The members of the classes that an API report declares without exporting them, such as `Replica.step`. */
function internalMembersOf(report) {
  const classes = [...report.matchAll(/^(?:abstract )?class (\w+).*?^\}/gms)];
  const member = /^ {4}(?:(?:static|protected|abstract|readonly|get|set) )*([\w$]+|\[[\w.]+\])/gm;
  // The report adds a number to a name that two declarations share.
  return classes.flatMap(([body, name]) =>
    [...body.matchAll(member)].map(([, key]) => `${name.replace(/_\d+$/, "")}.${key}`),
  );
}

/**
 * The members of internal classes that only the second report has.
 * @param {string} stored
 * @param {string} report
 */
export function newInternalMembers(stored, report) {
  const known = new Set(internalMembersOf(stored));
  return [...new Set(internalMembersOf(report))].filter((name) => !known.has(name));
}

/** A member with its doc comment, as tsc prints it. Further lines are indented more, or close a bracket. */
const COMMENTED_MEMBER = /^( +)(\/\*\*(?:(?!\*\/)[\s\S])*\*\/)\r?\n\1.*\r?\n(?:\1[ })\]].*\r?\n)*/gm;

/**
 * Removes the members whose comment has the tag `@unpublished`. TypeScript's `stripInternal` cannot do this, because it
 * would also remove the members with `@internal`, which releases have published.
 * @param {string} declarations a file that tsc has written
 */
export function withoutUnpublished(declarations) {
  return declarations.replace(COMMENTED_MEMBER, (member, _indent, comment) =>
    comment.includes("@unpublished") ? "" : member,
  );
}
