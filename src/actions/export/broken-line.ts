/** Finds the line of the first JSON syntax error by bisection. For truncated JSON it returns the last line. */
export function brokenLine(text: string): number {
  const lines = text.split(/\r\n|\r|\n/);
  let good = 0;
  let bad = lines.length;
  while (bad - good > 1) {
    const middle = (good + bad) >> 1;
    if (isValidPrefix(lines.slice(0, middle).join("\n"))) good = middle;
    else bad = middle;
  }
  return bad;
}

/** Whether `start` is a prefix of valid JSON: it either parses, or fails only at its very end. */
function isValidPrefix(start: string): boolean {
  try {
    JSON.parse(start);
    return true;
  } catch (error) {
    const { message } = error as Error;
    const position = /at position (\d+)/.exec(message)?.[1];
    return message.startsWith("Unexpected end") || Number(position) === start.length;
  }
}
