const MESSAGE_LENGTH_MAX = 1000;
const CAUSES_MAX = 10;
/** Errors of drivers quote URLs and connection strings, and everyone may read the znode. */
const PASSWORD =
  /(:\/\/[^\s/:@]*:)[^\s/]+(?=@)|((?:password|passwd|pwd)(?:=|":\s?))(?:"(?:\\.|[^"\\])*"|'[^']*'|[^\s&;]+)/gi;

/** The text with which an error of the program is stored in a znode. */
export function failureText(error: unknown): string {
  return messageWithCauses(error).replace(PASSWORD, "$1$2***").slice(0, MESSAGE_LENGTH_MAX);
}

function messageWithCauses(error: unknown): string {
  const errors = [error];
  let text = "";
  for (let at = 0; at < errors.length && at <= CAUSES_MAX; at++) {
    const each = errors[at];
    const message = messageOf(each);
    // Many errors quote their cause already.
    if (!text.includes(message)) text += text === "" ? message : `: ${message}`;
    if (each instanceof Error && each.cause !== undefined && each.cause !== null) errors.push(each.cause);
    // A failed connection to a host with several addresses has no message of its own.
    if (each instanceof AggregateError && Array.isArray(each.errors))
      errors.push(...each.errors.slice(0, CAUSES_MAX));
  }
  return text;
}

/** Never throws, because the failure would then not be handled. */
function messageOf(error: unknown): string {
  try {
    const text = String(error instanceof Error ? error.message : error);
    return text === "[object Object]" ? JSON.stringify(error) : text;
  } catch {
    return "[object Object]";
  }
}
