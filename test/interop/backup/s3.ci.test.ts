import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { RunningProgram } from "../../support/processes/running-program.ts";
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
  const server = new RunningProgram([peers.rclone, "serve", "s3", directory, ...options]);
  return (await server.prints(/http:\/\/127\.0\.0\.1:\d+(?=\D)/))[0];
}

/**
 * Adds Amazon's rules to an S3 server, which has no Object Lock and no storage classes. Each download of more than
 * 1 MB breaks after about that much.
 */
async function startStrictProxy(endpoint: string) {
  const state = { archived: undefined as string | undefined, isLocked: false, resumed: 0 };
  const proxy = createServer((incoming, outgoing) => {
    const { method, url = "", headers } = incoming;
    const reject = (status: number, code: string) => {
      incoming.resume();
      outgoing.writeHead(status).end(`<Error><Code>${code}</Code><Message>rejected</Message></Error>`);
    };
    if (method === "PUT" && !headers["content-md5"]) return reject(400, "InvalidRequest");
    if (method === "DELETE" && state.isLocked) return reject(403, "AccessDenied");
    if (method === "GET" && state.archived && url.includes(state.archived))
      return reject(403, "InvalidObjectState");
    if (headers["if-match"] && /^bytes=[1-9]/.test(headers.range ?? "")) state.resumed++;
    const forwarded = request(endpoint + url, { method, headers }, async (answer) => {
      outgoing.writeHead(answer.statusCode!, answer.headers);
      let sent = 0;
      for await (const chunk of answer) {
        if (sent > 1_000_000) return outgoing.destroy();
        await new Promise((resolve) => outgoing.write(chunk, resolve));
        sent += chunk.length;
      }
      return outgoing.end();
    });
    incoming.pipe(forwarded);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  return { state, endpoint: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` };
}

test("encrypted backups round-trip through an S3 server", async () => {
  const root = scratch();
  const home = scratch();
  mkdirSync(join(root, "bucket"));
  writeFileSync(join(home, "password"), "for S3\n");
  const { state, endpoint } = await startStrictProxy(await startS3(root));
  const store = ["s3://bucket/zk/prod", "--s3-endpoint", endpoint, "--password-file", join(home, "password")];
  // With these, the client reads no local settings and contacts no other host.
  const env = {
    HOME: home,
    NODE_PATH: peers.modules,
    AWS_ACCESS_KEY_ID: "test-id",
    AWS_SECRET_ACCESS_KEY: "test-key",
    AWS_REGION: "us-east-1",
    AWS_EC2_METADATA_DISABLED: "true",
  };
  const run = (...args: string[]) => menagerie([...args, ...store], env);
  const { zk, admin } = await serveWithAdmin();
  // This much data needs a multipart upload.
  for (let at = 0; at < 10; at++) await zk.create(`/big${at}`, { data: randomBytes(1_000_000) });
  expect(await run("backup", ...admin)).toContain("Wrote the full");
  const { mzxid } = await zk.set("/big0", "wanted");
  await zk.delete("/big0");
  expect(await run("backup", ...admin)).toContain("Wrote the incremental");
  expect(await run("restore", "--at", `${mzxid}`, "--yes", ...admin)).toContain("create /big0");
  expect(String((await until("the client is back", () => zk.get("/big0"), 60_000)).data)).toBe("wanted");
  // The rejection arrives while the upload is still in progress.
  await expect(run("restore", "--yes", ...admin)).rejects.toThrow("admin.rateLimiterIntervalInMS");
  expect(state.resumed).toBeGreaterThan(0);
  expect(await run("backup", "--keep", "1", ...admin)).toContain("Wrote the full");
  // The series from before the restore stays, because the source may be a copy.
  const stored = () => readdirSync(join(root, "bucket/zk/prod")).sort();
  const kept = stored().slice(0, -1);
  await zk.set("/big0", "later");
  state.isLocked = true;
  expect(await run("backup", "--full", "--keep", "1", ...admin)).toContain("Wrote the full");
  state.archived = stored()[kept.length];
  expect(await run("backup", "list")).toContain(`${state.archived} is archived`);
  state.isLocked = false;
  expect(await run("backup", "--keep", "1", ...admin)).toContain("Old backups removed: 2");
  expect(stored()).toEqual([...kept, expect.any(String)]);
  expect(await run("backup", "verify")).toContain(`${kept.length + 1} of ${kept.length + 1}`);

  const list = (changed: object) => menagerie(["backup", "list", ...store], { ...env, ...changed });
  await expect(list({ AWS_SECRET_ACCESS_KEY: "mistyped" })).rejects.toThrow("SignatureDoesNotMatch");
  await expect(list({ NODE_PATH: "" })).rejects.toThrow("npm install @aws-sdk/client-s3");
});
