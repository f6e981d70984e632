import { join } from "node:path";
import { expect, it } from "vitest";
import { buildProduct, productOf } from "../../../reliability/drills/products.ts";
import { RecordedWorkload } from "../../support/consistency/recorded-workload.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { verdict } from "../../support/ensemble/ensemble-verdict.ts";
import { LAST_RELEASE } from "../../support/release/releases.ts";
import { SERVER_PROGRAM } from "../../support/servers/server-process.ts";

/** Writes that are acknowledged while a member is down, and again before the next one stops. */
const BETWEEN = 100;

it("an ensemble of the last release is upgraded under load, rolled back and upgraded again", async () => {
  buildProduct(LAST_RELEASE);
  const released = join(productOf(LAST_RELEASE).checkout!, "dist/bin/zk-server.js");
  await using ensemble = await EnsembleProcesses.start({
    members: ["menagerie", "menagerie", "menagerie"],
    program: released,
  });
  const servers = ensemble.members.map(({ address }) => address);
  await using workload = await RecordedWorkload.start({ servers, sessions: 6 });

  for (const program of [SERVER_PROGRAM, released, SERVER_PROGRAM]) {
    const leader = await ensemble.leader();
    for (const member of [...ensemble.members.filter((each) => each !== leader), leader]) {
      await member.stop();
      await workload.acknowledged(BETWEEN);
      member.launch({ program });
      await ensemble.awaitServing();
      await workload.acknowledged(BETWEEN);
    }
  }

  expect(workload.expired.map(({ id }) => id)).toEqual([]);
  expect((await verdict(ensemble, workload)).slice(0, 20)).toEqual([]);
});
