// The dashboard's pages use this file too, so it must not depend on Node.js.

/** The longest path, name or value that is shown in full. */
const WORD_MAX = 300;
/** The longest whole message. It is enough to list the failure reasons of thirty servers. */
const MESSAGE_MAX = 10_000;

/** Shortens overlong words and messages by cutting out their middle, so that the reason at the end stays visible. */
export function shortened(message: string): string {
  if (message.length <= WORD_MAX) return message;
  return cut(
    message.replace(/[^\s"]+/g, (word) => cut(word, WORD_MAX)),
    MESSAGE_MAX,
  );
}

function cut(text: string, lettersMax: number): string {
  if (text.length <= lettersMax) return text;
  const [start, end] = [textStart(text, lettersMax / 2), textEnd(text, lettersMax / 2)];
  return `${start}…(${text.length - start.length - end.length} more)…${end}`;
}

/** The first `length` UTF-16 code units, or one fewer if that would split a character. */
export function textStart(text: string, length: number): string {
  return text.slice(0, splitsCharacter(text, length) ? length - 1 : length);
}

/** Like {@link textStart}, for the last code units. */
export function textEnd(text: string, length: number): string {
  const at = Math.max(0, text.length - length);
  return text.slice(splitsCharacter(text, at) ? at + 1 : at);
}

function splitsCharacter(text: string, at: number): boolean {
  return (text.codePointAt(at - 1) ?? 0) > 0xffff;
}
