/** Whether `error` is the client's `KeeperError` with one of these codes, such as `NONODE`. */
export function isCode(error: unknown, ...codes: string[]): boolean {
  return (
    typeof error === "object" &&
    error !== null &&
    "codeNumber" in error &&
    "code" in error &&
    codes.includes(error.code as string)
  );
}

/** Returns a handler for `catch` that turns an error with one of these codes into undefined, and rethrows any other. */
export function ignoreCode(...codes: string[]): (error: unknown) => undefined {
  return (error) => {
    if (!isCode(error, ...codes)) throw error;
  };
}
