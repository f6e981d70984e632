import { expect, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import type { Examination } from "../../../src/monitor/health/check.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";

test("on the ensemble from init, a rolling restart disconnects neither a moving nor a proxied client, and leaves no finding", async () => {
  await using ensemble = await EnsembleProcesses.start("init");
  const { production } = ensemble;
  await using proxied = await connect(production.proxy.address, { failover: "reconnect" });
  const clients = [production.client, proxied];
  const states: string[] = [];
  for (const client of clients) client.on("state", (state) => states.push(state));
  const write = () =>
    Promise.all(clients.map((client) => client.create("/owner-", { mode: "ephemeral-sequential" })));

  await proxied.create("/busy");
  let isBusy = true;
  const load = Promise.allSettled(
    clients.map(async (client) => {
      while (isBusy) await Promise.all([client.set("/busy", "x"), client.get("/busy"), client.children("/")]);
    }),
  );

  await write();
  for (const { sid } of ensemble.members) {
    await Promise.all([ensemble.stop(sid), write()]);
    await ensemble.startMembers(sid);
  }

  await proxied.sync();
  expect((await proxied.children("/")).children.filter((name) => name.startsWith("owner-"))).toHaveLength(8);
  expect(states).toEqual([]);
  const ofTheMachine = /^(server-disk-nearly-full|\w+-slow|pause-longer-than-session)$/;
  for (const tool of ["status", "doctor"]) {
    // A finding about the machine changes the doctor's exit code.
    const report = await production.asAdmin(tool, "--cluster", "--json").catch(({ stdout }) => stdout);
    const { findings, gaps }: Examination = JSON.parse(report);
    const unexpected = findings.filter(({ id, level }) => level !== "advice" && !ofTheMachine.test(id));
    expect([unexpected, gaps], tool).toEqual([[], []]);
  }
  isBusy = false;
  expect((await load).filter(({ status }) => status === "rejected")).toEqual([]);
  expect(await production.asAdmin("rule", "list")).toContain("CN=batch");
}, 240_000);
