import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { bundle } from "./bundle.ts";

/**
 * Runs a file of tests under `node --test`, with the sources as the package. Resolves with how many passed; rejects
 * with the report, as TAP, when one failed or did not end.
 */
export async function runNodeTest(path: string): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), "menagerie-node-test-"));
  try {
    await bundle([path], directory);
    const outfile = join(directory, basename(path));
    // A test that leaves something open would keep its process for ever.
    const words = ["--test", "--test-reporter=tap", "--test-timeout=50000", outfile];
    const { stdout } = await promisify(execFile)(process.execPath, words, { timeout: 55_000 }).catch(
      (error: Error & { readonly stdout: string }) => {
        throw new Error(`${error.message}\n${error.stdout}`);
      },
    );
    return Number(/^# pass (\d+)$/m.exec(stdout)?.[1]);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
