import { expect, test, vi } from "vitest";
import { formatAddress, parseServerList, type ServerAddress } from "../../../src/client/connect-string.ts";
import { parseEnsembleConfig } from "../../../src/client/ensemble-config.ts";
import { followEnsemble } from "../../../src/client/ensemble-follower.ts";
import { SrvFollower } from "../../../src/client/srv-follower.ts";
import { idleClient } from "../../support/clients/idle-client.ts";
import { statWith } from "../../support/clients/replies.ts";
import { nextTurn } from "../../support/held-calls.ts";
import { ManualTimer } from "../../support/manual-timer.ts";

function start() {
  const lists: string[] = [];
  const updateServerList = (servers: string | readonly ServerAddress[]) =>
    lists.push(typeof servers === "string" ? servers : servers.map(formatAddress).join());
  return {
    lists,
    client: { on: vi.fn(), config: vi.fn(), updateServerList },
    log: { debug() {}, info() {}, warn: vi.fn() },
  };
}

test.each([
  [false, "a:10,b:20"],
  [true, "a:11,b:20"],
])(
  "a client follows each version of its ensemble, also after a failed read (TLS: %s)",
  async (usesTls, first) => {
    const { lists, client, log } = start();
    const publish = (...lines: string[]) =>
      client.config.mockResolvedValue(parseEnsembleConfig(lines.join("\n"), statWith()));
    const connect = () => Promise.resolve(client.on.mock.lastCall![1]("connected")).then(nextTurn);
    followEnsemble(idleClient(client), log, usesTls);
    client.config.mockRejectedValue(new Error("lost"));
    await connect();
    publish("server.1=a:1:2;10;11", "server.2=x:1:2", "server.3=b:1:2;0.0.0.0:20", "version=f");
    await connect();
    await connect();
    for (const lines of [["version=10"], ["server.4=c:1:2;30", "version=11"]]) {
      publish(...lines);
      client.config.mock.lastCall![0].watch();
      await nextTurn();
    }
    expect(lists).toEqual([first, "c:30"]);
  },
);

test("a client follows each change of an SRV record except its order, and warns once of each outage", async () => {
  const [{ lists, client, log }, timer] = [start(), new ManualTimer()];
  const answers = ["a:1,b:1", "b:1,a:1", "", "", "a:1,b:2", "", "a:1,b:1"];
  const lookup = async () => parseServerList(answers.shift()!);
  const follower = new SrvFollower(
    idleClient(client),
    { name: "zk", refreshMs: 1, timer, log, lookup },
    () => false,
  );
  await nextTurn();
  for (let left = answers.length; left > 0; left--) await timer.fire();
  expect(lists).toEqual(["a:1,b:1", "a:1,b:2", "a:1,b:1"]);
  expect(log.warn).toHaveBeenCalledTimes(2);
  expect(follower.failure).toBeUndefined();
});
