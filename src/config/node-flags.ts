/** The options that this process of Node.js was started with. A later one overrides an earlier one. */
export function nodeFlags(): string {
  return [process.env.NODE_OPTIONS ?? "", ...process.execArgv].join(" ");
}
