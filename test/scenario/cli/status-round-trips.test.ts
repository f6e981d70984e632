import { expect, onTestFinished, test } from "vitest";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { until } from "../../support/until.ts";

test("status shows the round trips, without repeating an address", async () => {
  const ensemble = await InProcessEnsemble.create(3, { forceSync: "no", "4lw.commands.whitelist": "*" });
  onTestFinished(() => ensemble.end());
  await ensemble.start(...ensemble.ids);
  await ensemble.untilServing();
  const addresses = ensemble.ids.map((id) => `127.0.0.1:${ensemble.member(id).clientPort}`);
  const timed = async () => {
    const { out } = await runMenagerie(["status", "--cluster", "--server", addresses.join()]);
    return (
      out.match(/^The round trip from server [1-3] to server [1-3] takes <?\d+ ms\.$/gm)?.length === 2 && out
    );
  };
  const out = await until("both followers are timed", timed, 60_000);
  // Scripts take the version from the end of a row.
  expect(out).toMatch(/^SERVER .* VERSION$/m);
  expect(out.match(/ (leader|follower) .*-menagerie-\S+$/gm)).toHaveLength(3);
  expect(out).toMatch(/^The round trip from server [1-3] to a quorum takes <?\d+ ms\.$/m);
  const examined = out.replace(/^Not examined.*$/gm, "");
  expect(addresses.map((address) => examined.split(address).length - 1)).toEqual([1, 1, 1]);
});
