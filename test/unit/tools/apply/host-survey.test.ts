import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { membershipIn } from "../../../../src/monitor/server-state.ts";
import { formatChange } from "../../../../src/tools/apply/change-record.ts";
import { chooseOrigin } from "../../../../src/tools/apply/origin.ts";
import { newDeployment } from "../../../support/apply/deployments.ts";
import { HOSTS, plans } from "../../../support/apply/plans.ts";
import { serverReport } from "../../../support/monitor/scripted-member.ts";

const planWith = plans();
const CA = { current: "a", replaced: [], issued: [] };

test.each([
  [0, 5],
  [5, 6],
  [5, 4],
])("a host whose change moves from the time %i to %i during a run stops it", async (before, after) => {
  let timeMs = before;
  const run = async () =>
    timeMs === 0
      ? []
      : [
          `change: ${btoa(formatChange({ timeMs, author: "a colleague", files: { "zoo.cfg": "" }, cas: { certs: CA, "quorum-certs": CA } }))}`,
        ];
  const deployment = newDeployment(planWith(), { shell: { run }, skippedIds: [2, 10] });
  await deployment.show(HOSTS[0]);
  await deployment.lock();
  timeMs = after;
  await expect(deployment.lock()).rejects.toThrow("in the meantime, by a colleague");
  await expect(deployment.show(HOSTS[0])).rejects.toThrow("in the meantime");
});

test("the newest membership counts, whichever server reports it", async () => {
  const deployment = newDeployment(planWith(), { shell: { run: async () => [] } });
  deployment.read = async () =>
    [1, 3, 2].map((id) =>
      serverReport({
        membership: membershipIn(`server.${id}=zk${id}.invalid:1:2\nversion=${id}`),
      }),
    );
  await deployment.survey();
  expect(deployment.hosts).toMatchObject([{ id: 3 }]);
  expect(() => chooseOrigin(deployment, {}, () => {})).not.toThrow();
});

test("a server that does not answer has the id of its host", async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const plan = planWith();
  const ports = { ...plan.ports, client: (server.address() as AddressInfo).port };
  const deployment = newDeployment({ ...plan, ports });
  expect(await deployment.poolOf([{ id: 7, name: "127.0.0.1" }]).read()).toMatchObject([{ serverId: 7 }]);
});
