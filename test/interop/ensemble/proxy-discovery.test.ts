import { expect, onTestFinished, test } from "vitest";
import { parseConnectString } from "../../../src/client/connect-string.ts";
import { ConfirmedMembers } from "../../../src/proxy/confirmed-members.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { RecordedLog } from "../../support/servers/test-server.ts";
import { until } from "../../support/until.ts";

test("the proxy confirms Apache's members and ours, from either kind", async () => {
  await using ensemble = await EnsembleProcesses.start({
    members: ["apache-3.9", "menagerie", "apache-3.9"],
  });
  await ensemble.leader();
  const { servers } = parseConnectString(ensemble.connectString);
  for (const given of servers) {
    const log = new RecordedLog();
    let isComplete = false;
    const members = new ConfirmedMembers([given], {}, log, (confirmed) => {
      isComplete = servers.every((server) => confirmed.includes(server));
    });
    onTestFinished(() => members.close());
    members.list(servers);
    await until("all members are confirmed", () => isComplete, 60_000);
    expect(log.messages("warn")).toEqual([]);
  }
});
