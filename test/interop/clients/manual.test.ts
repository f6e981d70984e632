import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { startTestServer } from "../../../src/testing/index.ts";
import { peers } from "../support/peers.ts";

test("the Python program in docs/getting-started/quickstart.md runs with kazoo", async () => {
  const page = readFileSync(new URL("../../../docs/getting-started/quickstart.md", import.meta.url), "utf8");
  const [, program] = /```python\n(.*?)```/s.exec(page) ?? [];
  await using server = await startTestServer();
  const { stdout } = await promisify(execFile)(
    "python3",
    ["-c", program!.replace("127.0.0.1:2181", server.connectString)],
    { env: { ...process.env, PYTHONPATH: peers().pythonPath } },
  );
  expect(stdout).toBe("['w-0000000000']\n");
});
