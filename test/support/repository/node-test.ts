import { execFile } from "node:child_process";
import { promisify } from "node:util";

/**
 * Runs a test file under `node --test`, where `menagerie` resolves to dist/. Resolves with the number of passed tests,
 * or rejects with the TAP report if one failed or hung.
 */
export async function runNodeTest(path: string): Promise<number> {
  // A test that leaves a handle open would keep its process alive forever.
  const args = ["--test", "--test-reporter=tap", "--test-timeout=50000", path];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 55_000 }).catch(
    (error: Error & { readonly stdout: string }) => {
      throw new Error(`${error.message}\n${error.stdout}`);
    },
  );
  return Number(/^# pass (\d+)$/m.exec(stdout)?.[1]);
}
