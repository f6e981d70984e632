// The procedures of docs/guides/migration.md and upgrading.md. On Apache, each change of product is a plain restart.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { LAST_RELEASE } from "../../../test/support/release/releases.ts";
import type { Drill } from "../drill.ts";
import type { Operator } from "../operator.ts";
import { must } from "../procedures.ts";
import { BASELINE } from "../products.ts";

async function rollTo(op: Operator, product: string): Promise<void> {
  await op.rollingRestart(({ id }) => op.use(product, id));
  await op.write();
}

/** Stands in for ssh and systemd. Returns the options of `migrate plan` that stop and start servers through it. */
async function startSupervisor(op: Operator): Promise<string[]> {
  const supervisor = createServer(async (request, response) => {
    const [, action, id] = request.url!.split("/") as [string, string, string];
    if (action === "stop") await op.stop(Number(id));
    else {
      op.use(action, Number(id));
      op.server(Number(id)).launch();
    }
    response.end();
  });
  await once(supervisor.listen(0, "127.0.0.1"), "listening");
  const { port } = supervisor.address() as AddressInfo;
  const call = (action: string): string => `curl --noproxy '*' -sf http://127.0.0.1:${port}/${action}/{id}`;
  return [
    ...["--stop-apache", call("stop"), "--start-menagerie", call("subject")],
    ...["--stop-menagerie", call("stop"), "--start-apache", call(BASELINE)],
  ];
}

export const DRILLS: readonly Drill[] = [
  {
    name: "migrate-standalone",
    summary: "A standalone server switches from Apache to Menagerie and back.",
    voters: 1,
    product: BASELINE,
    async run(op) {
      for (const product of ["subject", BASELINE]) await rollTo(op, product);
    },
  },
  {
    name: "migrate-manually",
    summary: "An ensemble with an observer is migrated from Apache one member at a time, and rolled back.",
    observers: 1,
    product: BASELINE,
    async run(op) {
      for (const product of ["subject", BASELINE]) await rollTo(op, product);
    },
  },
  {
    name: "migrate-automatically",
    summary: "`menagerie migrate` replaces the members of an Apache ensemble.",
    product: BASELINE,
    async run(op) {
      if (op.isApache) return rollTo(op, "subject");
      const servers = op.members.map(({ address }) => address).join();
      await op.programs.mustRun(
        "migrate",
        "plan",
        servers,
        "--out",
        "migration",
        ...(await startSupervisor(op)),
      );
      await op.programs.mustRun("migrate", "run", "migration");
      op.expect(
        op.members.every(({ product }) => product.kind === "menagerie"),
        "all members are migrated",
      );
    },
  },
  {
    name: "migrate-by-reconfig",
    summary: "Empty Menagerie servers join an Apache ensemble, and its members are removed.",
    product: BASELINE,
    reconfig: true,
    async run(op) {
      for (const old of [1, 2, 3]) {
        await op.addServer(old + 3);
        op.use("subject", old + 3);
        await op.start(old + 3);
        must(await op.reconfig({ add: [old + 3] }), "adding");
        must(await op.reconfig({ remove: [old] }), "removing");
        await op.stop(old);
        await op.settle();
      }
    },
  },
  {
    name: "logs-without-snapshot",
    summary:
      "A directory that has only logs, as ZooKeeper 3.4 leaves it, is opened with snapshot.trust.empty.",
    voters: 1,
    product: BASELINE,
    async run(op) {
      await op.restart(1, (server) => {
        server.deleteFiles(/^snapshot\./);
        server.configure({ "snapshot.trust.empty": true });
        op.use("subject");
      });
    },
  },
  {
    name: "upgrade",
    summary:
      "An ensemble is upgraded from the last release one member at a time, rolled back, and upgraded again.",
    product: LAST_RELEASE,
    releases: [LAST_RELEASE],
    async run(op) {
      for (const product of ["subject", LAST_RELEASE, "subject"]) await rollTo(op, product);
    },
  },
];
