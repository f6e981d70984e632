import { expect, onTestFinished, test } from "vitest";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";

test("any address leads to all members on one host, although their lines have no client port", async () => {
  const ensemble = await InProcessEnsemble.create(3);
  onTestFinished(() => ensemble.end());
  const lines = Object.fromEntries(
    ensemble.ids.map((id) => [`server.${id}`, ensemble.member(id).line.split(";")[0]!]),
  );
  const portOf = (id: number): string => String(ensemble.member(id).clientPort);
  const start = (id: number) =>
    ensemble.startWith(id, {}, { ...lines, clientPort: portOf(id), clientPortAddress: "127.0.0.1" });
  const expectFrom = (id: number, ...serving: boolean[]) =>
    expect
      .poll(
        async () =>
          JSON.parse(
            (await runMenagerie(["status", "--cluster", "--json", "--server", `127.0.0.1:${portOf(id)}`]))
              .out,
          ).ensemble,
        { timeout: 60_000 },
      )
      .toMatchObject({ complete: true, members: serving.map((each) => ({ serving: each })) });
  await Promise.all(ensemble.ids.map(start));
  await ensemble.untilServing();
  expect(
    ensemble
      .server(1)
      .view.quorum()!
      .membership.find((line) => line.startsWith("server.2")),
  ).not.toContain(";");
  for (const id of ensemble.ids) await expectFrom(id, true, true, true);
  await ensemble.stop(1);
  await expectFrom(2, true, false, true);
  await start(1);
  await expectFrom(1, true, true, true);
});
