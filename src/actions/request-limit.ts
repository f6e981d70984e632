// The dashboard's pages use this file too, so it must not depend on Node.js.

import type { SettingProblem } from "../base/setting-problem.ts";

/**
 * Words the client's refusal of a request that is too large, or returns undefined for any other error. The client's own
 * message names options of the library, which no command has.
 */
export function tooLargeText(subject: string, error: unknown): string | undefined {
  const problem = (error as { settingProblem?: SettingProblem }).settingProblem;
  if (problem?.code !== "REQUEST_TOO_LARGE") return undefined;
  return `${subject} is too large for the client's limit of ${problem.limitBytes} bytes in a request. Raise it with CLIENT_JVMFLAGS=-Djute.maxbuffer=BYTES, up to the servers' jute.maxbuffer`;
}
