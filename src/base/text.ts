/** A count with its noun, such as "1 znode" or "2 znodes". */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** Quotes a text for a command that gets pasted into a shell, where it must stay one word. */
export function shellWord(text: string): string {
  return /^[\w/.@%+=:,-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/**
 * Escapes the characters that JSON leaves as they are, but that a terminal would obey, or at which a reader in Python
 * would split a line.
 */
export function escapeControls(json: string): string {
  return json.replace(
    /[\x7f-\x9f\u2028\u2029]/g,
    (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** JSON that is one line for every reader. */
export function oneLineJson(value: unknown): string {
  return escapeControls(JSON.stringify(value));
}

/** Such as "a, b and c". */
export function listed(items: readonly string[]): string {
  return items.length < 2 ? items.join("") : `${items.slice(0, -1).join(", ")} and ${items.at(-1)}`;
}
