import { execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { until } from "../../support/until.ts";
import { menagerie, scratch, serveWithAdmin } from "./backup-world.ts";

let peers: { modules: string; rclone: string };

beforeAll(async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [
    join(import.meta.dirname, "../peers/s3.mjs"),
  ]);
  peers = JSON.parse(stdout.trim().split("\n").at(-1)!);
}, 600_000);

/** Serves the folders of `directory` as buckets, and returns the endpoint. */
async function startS3(directory: string): Promise<string> {
  const options = ["--addr", "127.0.0.1:0", "--auth-key", "test-id,test-key", "--config", ""];
  const child = spawn(peers.rclone, ["serve", "s3", directory, ...options], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  const ended = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await ended;
  });
  let log = "";
  child.stderr.on("data", (text) => {
    log += text;
  });
  return until("the S3 server listens", async () => /http:\/\/127\.0\.0\.1:\d+(?=\D)/.exec(log)?.[0], 60_000);
}

test("encrypted backups go to an S3 server and back", async () => {
  const [root, home] = [scratch(), scratch()];
  mkdirSync(join(root, "bucket"));
  writeFileSync(join(home, "password"), "for S3\n");
  const store = [
    "s3://bucket/zk/prod",
    "--s3-endpoint",
    await startS3(root),
    "--password-file",
    join(home, "password"),
  ];
  // With these, the client reads no settings of this machine and asks no other host.
  const env = {
    HOME: home,
    NODE_PATH: peers.modules,
    AWS_ACCESS_KEY_ID: "test-id",
    AWS_SECRET_ACCESS_KEY: "test-key",
    AWS_REGION: "us-east-1",
    AWS_EC2_METADATA_DISABLED: "true",
  };
  const run = (...words: string[]) => menagerie([...words, ...store], env);
  const { zk, admin } = await serveWithAdmin();
  // This much data needs a multipart upload.
  for (let at = 0; at < 10; at++) await zk.create(`/big${at}`, { data: randomBytes(1_000_000) });
  expect(await run("backup", ...admin)).toContain("Wrote the full");
  const { mzxid } = await zk.set("/big0", "wanted");
  await zk.delete("/big0");
  expect(await run("backup", ...admin)).toContain("Wrote the incremental");
  expect(await run("restore", "--at", `${mzxid}`, "--yes", ...admin)).toContain("create /big0");
  expect(String((await until("the client is back", () => zk.get("/big0"), 60_000)).data)).toBe("wanted");
  // The refusal comes while the upload is still going on.
  await expect(run("restore", "--yes", ...admin)).rejects.toThrow("admin.rateLimiterIntervalInMS");
  expect(await run("backup", "--keep", "1", ...admin)).toContain("Old backups removed: 2");
  expect(readdirSync(join(root, "bucket/zk/prod"))).toHaveLength(1);
  expect(await run("backup", "verify")).toContain("1 of 1");

  const list = (changed: object) => menagerie(["backup", "list", ...store], { ...env, ...changed });
  await expect(list({ AWS_SECRET_ACCESS_KEY: "mistyped" })).rejects.toThrow("SignatureDoesNotMatch");
  await expect(list({ NODE_PATH: "" })).rejects.toThrow("npm install @aws-sdk/client-s3");
});
