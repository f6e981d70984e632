import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { bundle } from "./bundle.ts";

/**
 * Runs a test file under `node --test`, against the sources. Resolves with the number of passed tests, or rejects with
 * the TAP report if one failed or hung.
 */
export async function runNodeTest(path: string): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), "menagerie-node-test-"));
  try {
    await bundle([path], directory);
    const outfile = join(directory, basename(path));
    // A test that leaves a handle open would keep its process alive forever.
    const args = ["--test", "--test-reporter=tap", "--test-timeout=50000", outfile];
    const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 55_000 }).catch(
      (error: Error & { readonly stdout: string }) => {
        throw new Error(`${error.message}\n${error.stdout}`);
      },
    );
    return Number(/^# pass (\d+)$/m.exec(stdout)?.[1]);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
