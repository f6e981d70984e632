import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { RequestEvent } from "menagerie/server";
import { startTestEnsemble } from "menagerie/testing";
import type { ExampleContext } from "./example-context.ts";

/** The stages of a write, in causal order. */
const STAGES: Readonly<Record<RequestEvent["stage"], string>> = {
  receive: "receives the request",
  forward: "forwards the request to the leader",
  order: "checks the request, and assigns a zxid",
  propose: "appends the proposal to its log",
  disk: "has the proposal on disk",
  acknowledge: "receives the ack of",
  commit: "commits",
  apply: "changes its tree, and fires its watches",
  reply: "replies to the writer",
};

export default async function writePath({ print }: ExampleContext): Promise<void> {
  await using ensemble = await startTestEnsemble({ size: 3 });
  const leader = await ensemble.leader();
  const [a, b] = ensemble.sids.filter((sid) => sid !== leader) as [number, number];
  const names = { [leader]: "leader", [a]: "follower A", [b]: "follower B" };
  const writer = await ensemble.server(a).connect();
  const watcher = await ensemble.server(b).connect();
  await watcher.create("/colour", { data: "red" });
  const watch = await watcher.watch("/colour", { mode: "persistent" });

  const events: RequestEvent[] = [];
  const count = (stage: string): number => events.filter((event) => event.stage === stage).length;
  // The reply needs only a quorum, so the slowest member may finish after it.
  const traced = new Promise<void>((resolve) => {
    subscribe("menagerie:server:request", function record(message) {
      const event = message as RequestEvent;
      if (event.operation === "setData" && event.sessionId === String(writer.session?.id)) events.push(event);
      if (count("disk") < 3 || count("acknowledge") < 2 || count("apply") < 3 || count("reply") < 1) return;
      unsubscribe("menagerie:server:request", record);
      resolve();
    });
  });
  print("writer      sends setData /colour to follower A");
  await writer.set("/colour", "green");
  await traced;

  // The members work in parallel, so their events are sorted by stage instead of by time.
  const forwarded = events.filter((event) => event.stage !== "receive" || event.serverId === a);
  const rank = (event: RequestEvent): number => [leader, a, b].indexOf(event.followerId ?? event.serverId);
  for (const [stage, text] of Object.entries(STAGES)) {
    const reached = forwarded.filter((event) => event.stage === stage).sort((x, y) => rank(x) - rank(y));
    for (const { serverId, followerId } of reached)
      print(`${names[serverId]?.padEnd(12)}${text}${followerId ? ` ${names[followerId]}` : ""}`);
  }
  for await (const { type, path } of watch) {
    print(`watcher     receives the event "${type} ${path}" from follower B`);
    break;
  }
}
