import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { startTestServer } from "../../../src/testing/index.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";

const RUNNER = fileURLToPath(new URL("../../../scripts/example.mjs", import.meta.url));

const example = (...args: string[]) => new RunningProgram([process.execPath, RUNNER, ...args]);

describe("npm run example", () => {
  it("runs an example on its own server", async () => {
    const program = example("naming-service");
    expect(await program.exited).toBe(0);
    expect(program.output).toMatch(/^printer registered: true\n[\s\S]*next: 6\n$/);
    expect(program.stderr).toBe("");
  });

  it("lists the available examples", async () => {
    const program = example("no-such-thing");
    expect(await program.exited).toBe(2);
    expect(program.stderr).toMatch(/there is no example "no-such-thing"[\s\S]*^ {2}master-worker$/m);
  });

  it("group membership: a client lists servers as they start, stop and crash", async () => {
    await using zk = await startTestServer();
    const { connectString } = zk;
    const client = example("group-membership-client", "--servers", connectString);
    await client.prints(/servers: none\n$/, "stdout");
    const web1 = example("group-membership-server", "--servers", connectString, "web1", "10.0.0.1:80");
    await client.prints(/servers: web1=10\.0\.0\.1:80\n$/, "stdout");
    const web2 = example("group-membership-server", "--servers", connectString, "web2", "10.0.0.2:80");
    await client.prints(/servers: web1=10\.0\.0\.1:80 web2=10\.0\.0\.2:80\n$/, "stdout");

    web1.child.kill("SIGINT");
    await client.prints(/servers: web2=10\.0\.0\.2:80\n$/, "stdout");
    expect(await web1.exited).toBe(0);

    // A killed server does not close its session, so its next run gets the name only when that session expires.
    const observer = await zk.connect();
    const { ephemeralOwner } = (await observer.exists("/servers/web2"))!;
    await web2.end("SIGKILL");
    const again = example("group-membership-server", "--servers", connectString, "web2", "10.0.0.3:80");
    await zk.expireSession(ephemeralOwner);
    await client.prints(/servers: web2=10\.0\.0\.3:80\n$/, "stdout");

    // All sessions expire, including the client's, which then sees the current state.
    await again.end("SIGKILL");
    await zk.advanceClock("31s");
    await client.prints(/servers: none\n$/, "stdout");

    client.child.kill("SIGINT");
    expect(await client.exited).toBe(0);
  });
});
