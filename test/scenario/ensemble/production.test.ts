import { expect, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";

test("on the ensemble from init, a rolling restart disconnects neither a moving nor a proxied client", async () => {
  await using ensemble = await EnsembleProcesses.start("init");
  const { production } = ensemble;
  await using proxied = await connect(production.proxy.address, { failover: "reconnect" });
  const clients = [production.client, proxied];
  const states: string[] = [];
  for (const client of clients) client.on("state", (state) => states.push(state));
  const write = () =>
    Promise.all(clients.map((client) => client.create("/owner-", { mode: "ephemeral-sequential" })));

  await write();
  for (const { sid } of ensemble.members) {
    await Promise.all([ensemble.stop(sid), write()]);
    await ensemble.startMembers(sid);
  }

  await proxied.sync();
  expect((await proxied.children("/")).children.filter((name) => name.startsWith("owner-"))).toHaveLength(8);
  expect(states).toEqual([]);
  const { findings, gaps } = JSON.parse(await production.asAdmin("status", "--cluster", "--json"));
  const ofTheMachine = /^(server-disk-nearly-full|\w+-slow|pause-longer-than-session)$/;
  expect([findings.filter(({ id }: { id: string }) => !ofTheMachine.test(id)), gaps]).toEqual([[], []]);
  expect(await production.asAdmin("rule", "list")).toContain("CN=batch");
}, 240_000);
