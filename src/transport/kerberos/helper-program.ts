import { runHelper } from "./helper-process.ts";

/**
 * The program of the helper process, for `node -e`. It is text because an application's bundler would not copy a
 * separate file. The build replaces this module with a string literal (scripts/build/kerberos-helper.mjs), so that such
 * a bundler cannot rewrite the function either.
 */
export const HELPER_PROGRAM: string = `(${runHelper})();`;
