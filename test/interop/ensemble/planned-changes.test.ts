import { describe, expect, it } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { transferCommand, WITH_ADMIN_SERVER } from "../../support/ensemble/transfer-command.ts";
import { APACHE_MATRIX } from "../support/suite.ts";

const OURS = { kind: "menagerie", config: WITH_ADMIN_SERVER } as const;
const config = { tickTime: 2000 };

describe.each(APACHE_MATRIX)("with a member of kind %s", (apache) => {
  it("syncs are confirmed, and a transfer is directed where that is possible", {
    timeout: 180_000,
  }, async () => {
    await using ensemble = await EnsembleProcesses.start({ members: [OURS, apache, OURS], config }, 3);
    const one = ensemble.member(1);
    const two = ensemble.member(2);
    const three = ensemble.member(3);

    // Only Apache's follower can confirm the rounds, and its client's replies must arrive in order.
    await one.stop();
    {
      await using writer = await connect(three.address);
      await using reader = await connect(two.address);
      await writer.create("/a");
      for (let version = 1; version <= 20; version++) {
        await writer.set("/a", "");
        const reads = [reader, reader, writer].map((client) => client.get("/a", { linearizable: true }));
        const [stats] = await Promise.all([
          Promise.all(reads),
          reader.create(`/a/${version}`),
          reader.sync(),
        ]);
        expect(stats.map(({ stat }) => stat.version)).toEqual([version, version, version]);
      }
    }
    await ensemble.startMembers(1);

    expect(await transferCommand(three)).toEqual({
      exitCode: 0,
      text: "Done: server 3 handed leadership over to server 1.\n",
    });
    await ensemble.awaitServing();

    // The election prefers the highest id, so server 3 must be the one that abstains.
    expect((await transferCommand(one, "3")).exitCode).toBe(0);
    await ensemble.awaitServing();
    // The old leader waits 2 s for the vote of server 2. If a busy machine takes longer, it leads again.
    let toApache = await transferCommand(three, "2");
    for (let retries = 3; retries > 0 && toApache.text.includes("server 3 leads again"); retries--) {
      await ensemble.awaitServing();
      toApache = await transferCommand(three, "2");
    }
    expect(toApache).toEqual({
      exitCode: 0,
      text: "Done: server 2 leads after an ordinary election, because server 2 runs Apache ZooKeeper.\n",
    });
    await ensemble.awaitServing();

    expect(await transferCommand(one)).toEqual({
      exitCode: 1,
      text: expect.stringContaining("leader 2 runs Apache ZooKeeper"),
    });
    await using otherClient = await connect(one.address);
    expect((await otherClient.children("/a", { linearizable: true })).children).toHaveLength(20);
  });
});
