import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { COMMAND_NAMES } from "../../../src/admin/http/command-table.ts";
import { OMITTED_METRICS } from "../../../src/metrics/omitted-metrics.ts";
import { freePort } from "../../support/free-port.ts";
import {
  type ServerKind,
  type ServerProcess,
  startServerProcess,
} from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";
import { RawConnection } from "../../support/wire/raw-connection.ts";
import { create, exists, getData } from "../../support/wire/requests.ts";
import { ScenarioClient } from "../../support/wire/scenario-client.ts";
import { Transcript } from "../../support/wire/transcript.ts";
import { type AdminReply, getCommand, shape } from "../support/admin-answers.ts";
import { SUBJECT } from "../support/suite.ts";

/** Debian's 3.8 lacks the servlet API that its AdminServer needs; the newer line comes from Maven with all of Jetty. */
const KINDS: readonly ServerKind[] = [SUBJECT, "apache-3.9"];

describe("AdminServer: the GET commands respond as in Apache 3.9", () => {
  const ports: number[] = [];
  let subjects: ServerProcess[] = [];
  const clients: ScenarioClient[] = [];

  beforeAll(async () => {
    for (const _kind of KINDS) ports.push(await freePort());
    subjects = await Promise.all(
      KINDS.map((kind, i) =>
        startServerProcess(kind, { config: { "admin.enableServer": true, "admin.serverPort": ports[i]! } }),
      ),
    );
    // Our AdminServer starts after the client port.
    for (const port of ports) await until("the AdminServer answers", () => getCommand(port, "/ruok"), 60_000);
    for (const subject of subjects) {
      const client = new ScenarioClient(
        "a",
        new Transcript(0n),
        subject.port,
        await RawConnection.open(subject.port),
      );
      await client.handshake({ timeoutMs: 30_000 });
      await client.call(create("/e", { flags: 1 }));
      await client.call(getData("/e", true));
      await client.call(exists("/none", true));
      clients.push(client);
    }
  });

  afterAll(async () => {
    for (const client of clients) client.connection.destroy();
    await Promise.all(subjects.map((subject) => subject.dispose()));
  });

  async function both(path: string): Promise<readonly [AdminReply, AdminReply]> {
    const answers = await Promise.all(ports.map((port) => getCommand(port, path)));
    return [answers[0]!, answers[1]!];
  }

  test.each([
    "configuration",
    "conf",
    "connections",
    "dirs",
    "dump",
    "get_trace_mask",
    "hash",
    "initial_configuration",
    "is_read_only",
    "last_snapshot",
    "leader",
    "observers",
    "ruok",
    "server_stats",
    "stats",
    "voting_view",
    "watches",
    "watches_by_path",
    "watch_summary",
    "zabstate",
    "set_trace_mask?traceMask=306",
    "set_trace_mask",
    "connection_stat_reset",
    "stat_reset",
    "observer_connection_stat_reset",
    "no_such_command",
  ])("%s", async (command) => {
    const [ours, theirs] = await both(`/${command}`);
    expect({ ...ours, body: shape(ours.body) }).toEqual({ ...theirs, body: shape(theirs.body) });
    const named = ours.body as { command: string; error: string | null };
    const wanted = theirs.body as { command: string; error: string | null };
    expect([named.command, named.error]).toEqual([wanted.command, wanted.error]);
  });

  test("monitor has each of Apache's keys, except those that docs/reference/metrics.md excludes", async () => {
    const [ours, theirs] = await both("/monitor");
    const metricOf = (key: string): string => key.replace(/^(?:avg|min|max|cnt|sum|p50|p95|p99|p999)_/, "");
    const keys = Object.keys(theirs.body as object);
    const wanted = keys.filter((key) => !key.startsWith("jvm_") && !(metricOf(key) in OMITTED_METRICS));
    expect(wanted.filter((key) => !(key in (ours.body as object)))).toEqual([]);
  });

  test.each([
    "configuration",
    "get_trace_mask",
    "is_read_only",
    "leader",
    "observers",
    "voting_view",
    "watch_summary",
    "zabstate",
  ])("%s has the same values", async (command) => {
    const ofThisRun = { client_port: 0, data_dir: "", data_log_dir: "" };
    const [ours, theirs] = await both(`/${command}`);
    expect({ ...(ours.body as object), ...ofThisRun }).toEqual({ ...(theirs.body as object), ...ofThisRun });
  });

  test("every name and alias maps to the same command, and no other command accepts a POST", async () => {
    const unknown = new Set<string>();
    for (const [name, primaryName] of COMMAND_NAMES) {
      const method = primaryName === "restore" ? "POST" : "GET";
      const call = (port: number, how: string) =>
        fetch(`http://127.0.0.1:${port}/commands/${name}`, { method: how });
      const [ours, theirs] = await Promise.all(
        ports.map(async (port) => JSON.parse(await (await call(port, method)).text())),
      );
      if (theirs.error === `Unknown command: ${name}`) unknown.add(primaryName);
      else {
        expect([ours.command, ours.error]).toEqual([theirs.command, theirs.error]);
        if (method === "GET")
          for (const port of ports) expect((await call(port, "POST")).ok, name).toBe(false);
      }
    }
    expect([...unknown].sort()).toEqual([
      "authors",
      "backup",
      "client_limits",
      "confirm_call",
      "end_session",
      "history",
      "load_samples",
      "members",
      "rule_reports",
      "set_client_limits",
      "settings",
      "shed_connections",
      "timeline",
      "top_traffic",
      "transfer_leadership",
    ]);
  });

  test("system_properties has the same ZooKeeper properties", async () => {
    // The start script sets `zookeeper.log.*`, and only our server is started by its script.
    const [ours, theirs] = (await both("/system_properties")).map(({ body }) =>
      Object.entries(body as object).filter(([key]) => /^zookeeper\.(?!log\.|admin\.serverPort)/.test(key)),
    );
    expect(ours).toEqual(theirs);
  });

  test("environment has the same keys", async () => {
    const [ours, theirs] = await both("/environment");
    expect(Object.keys(ours.body as object).sort()).toEqual(Object.keys(theirs.body as object).sort());
  });

  test("the list of commands includes all of Apache's", async () => {
    const [ours, theirs] = await both("/");
    expect(ours.status).toBe(theirs.status);
    const links = (text: unknown): string[] => String(text).match(/\/commands\/\w+/g) ?? [];
    expect(links(theirs.body).filter((link) => !links(ours.body).includes(link))).toEqual([]);
  });
});
