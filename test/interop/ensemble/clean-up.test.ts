import { expect, it } from "vitest";
import { connect, op } from "../../../src/client/index.ts";
import { ignoreCode } from "../../../src/protocol/is-code.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { SUBJECT } from "../support/suite.ts";

const WRITERS = 4;
const REPLACEMENTS = 100;

it("our leader's clean-up keeps the znodes that have replaced empty containers through any follower", async () => {
  await using ensemble = await EnsembleProcesses.start(
    {
      members: ["apache-3.9", SUBJECT, SUBJECT],
      systemProperties: { "znode.container.checkIntervalMs": "50" },
    },
    3,
  );
  await using first = await connect(ensemble.member(1).address);
  await using second = await connect(ensemble.member(2).address);
  await first.create("/c");
  const replaced: string[] = [];
  let reaped = 0;
  const write = async (_: unknown, writer: number): Promise<void> => {
    const zk = writer % 2 === 0 ? first : second;
    // The clean-up must also have been faster once, which shows that it runs.
    for (let at = 0; at < REPLACEMENTS || reaped === 0; at++) {
      const name = `${writer}-${at}`;
      const path = `/c/${name}`;
      await zk.multi([
        op.create(path, { mode: "container" }),
        op.create(`${path}/x`),
        op.delete(`${path}/x`),
      ]);
      if (await zk.multi([op.delete(path), op.create(path)]).catch(ignoreCode("NONODE"))) replaced.push(name);
      else reaped++;
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));

  expect(replaced).not.toEqual([]);
  for (const zk of [first, second]) {
    await zk.sync("/");
    expect((await zk.children("/c")).children.sort()).toEqual(replaced.sort());
  }
});
