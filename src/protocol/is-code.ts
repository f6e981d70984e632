/** Whether `error` is the client's `KeeperError` with this code, such as `NONODE`. */
export function isCode(error: unknown, code: string): boolean {
  return (
    typeof error === "object" &&
    error !== null &&
    "codeNumber" in error &&
    "code" in error &&
    error.code === code
  );
}
