// SIGTERM, as from timeout(1) or the end of a pod, while a command has made only some of its writes.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { describe, expect, onTestFinished, test } from "vitest";
import { op } from "../../../src/client/index.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../support/clients/action-world.ts";

const world = actionWorld();
/** More than two batches of a delete or an import. */
const CHILDREN = Array.from({ length: 2500 }, (_, at) => `/n${at}`);

async function plantLarge(): Promise<string> {
  const root = await world.plant();
  await world.zk.multi(CHILDREN.map((path) => op.create(root + path)));
  return root;
}

/** Runs the program behind a relay, which sends it SIGTERM before the first reply after `isDue`. */
async function terminate(line: string, isDue: () => Promise<boolean>, { isSilent = false, input = "" } = {}) {
  let isSent = false;
  const relay = createServer({ noDelay: true }, async (client) => {
    const [host, port] = world.server.connectString.split(":");
    const server = connect({ host: host!, port: Number(port), noDelay: true });
    client.on("error", () => {}).on("close", () => server.end());
    // A reset at the end must not reject the loop below.
    const replies = new PassThrough();
    client.pipe(server).on("error", () => replies.end());
    for await (const bytes of server.pipe(replies)) {
      if (!isSent && (await isDue())) isSent = child.kill("SIGTERM");
      // timeout(1) sends its signal twice: to the command, and to the process group.
      else if (isSent && !isSilent) child.kill("SIGTERM");
      if (!(isSent && isSilent)) client.write(bytes);
    }
  });
  await once(relay.listen(0, "127.0.0.1"), "listening");
  const address = `127.0.0.1:${(relay.address() as AddressInfo).port}`;
  const args = ["dist/bin/menagerie.js", ...line.split(" "), "--server", address];
  const child = spawn(process.execPath, args, { env: {}, stdio: ["pipe", "ignore", "pipe"] });
  onTestFinished(() => {
    child.kill("SIGKILL");
    relay.close();
  });
  child.stdin.end(input);
  const [err, [, signal]] = await Promise.all([text(child.stderr), once(child, "exit")]);
  return { err, signal };
}

const exists = (path: string) => async () => (await world.size(path)) > 1;
const shrinks = (root: string) => async () => (await world.size(root)) <= CHILDREN.length;
const REPORTED = {
  signal: "SIGTERM",
  err: expect.stringMatching(/\d+ of \d+ znodes.* undo (0x|--from 0x\w+ --deleted-by 0x)/s),
};

describe.skipIf(process.platform === "win32")("SIGTERM", () => {
  test.each([false, true])("ends delete -R after its report (silent server: %s)", async (isSilent) => {
    const root = await plantLarge();
    expect(await terminate(`delete -R ${root}`, shrinks(root), { isSilent })).toEqual(REPORTED);
    expect(await world.size(root)).toBeGreaterThan(0);
  });

  test("ends acl set -R after its report", async () => {
    const root = await plantLarge();
    const isChanged = async () => (await world.zk.exists(`${root}/n1200`))!.aversion > 0;
    expect(await terminate(`acl set -R ${root} world:anyone:cdra`, isChanged)).toEqual(REPORTED);
  });

  test.each(["move P P-new", "copy P P-new", "import - P-new"])("ends %s after its report", async (line) => {
    const root = await plantLarge();
    const znodes = ["", ...CHILDREN].map((path) => ({ path, data: "" }));
    const input = line.includes(" - ") ? JSON.stringify({ format: "menagerie-znodes/1", root, znodes }) : "";
    expect(await terminate(line.replaceAll("P", root), exists(`${root}-new`), { input })).toEqual(REPORTED);
  });

  test("ends undo after its report", async () => {
    const root = await world.plant();
    // An undo fills its txns by size.
    for (const path of CHILDREN.slice(0, 8))
      await world.zk.create(root + path, { data: Buffer.alloc(400_000) });
    await runMenagerie(["delete", "-R", root, "--server", world.server.connectString]);
    expect(await terminate(`undo ${root} --yes`, exists(root))).toEqual({
      signal: "SIGTERM",
      err: expect.stringMatching(/\d+ of \d+ changes were made.* to continue/s),
    });
  });

  test("ends a command that only reads without a report", async () => {
    const result = await terminate("delete -R /none --dry-run", async () => true, { isSilent: true });
    expect(result).toEqual({ signal: "SIGTERM", err: "" });
  });
});
