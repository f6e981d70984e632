import { expect, it, onTestFinished, vi } from "vitest";
import { connect } from "../../../src/client/index.ts";
import type { ConnectionAdmission } from "../../../src/transport/admission/connection-admission.ts";
import { listenForClients } from "../../../src/transport/client-port/client-listener.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";

it("a leader synchronizes a learner without waiting for the end of a round", async () => {
  const ensemble = await InProcessEnsemble.create(3, { forceSync: "no" });
  onTestFinished(() => ensemble.end());
  const admissions: ConnectionAdmission[] = [];
  const listen: typeof listenForClients = (options) => {
    admissions.push(options.admission!);
    return listenForClients(options);
  };
  await Promise.all([2, 3].map((id) => ensemble.startWith(id, { listen })));
  const leader = await ensemble.untilServing();
  await using zk = await connect(`127.0.0.1:${ensemble.member(leader).clientPort}`);
  await Promise.all(
    Array.from({ length: 600 }, (_, index) => zk.create(`/${index}`, { data: "v".repeat(1000) })),
  );
  const paced = admissions.map(({ pacedTimer }) => vi.spyOn(pacedTimer, "soon"));
  await ensemble.start(1);
  await ensemble.untilServing();
  expect(paced.map(({ mock }) => mock.calls.length)).toEqual([0, 0]);
});
