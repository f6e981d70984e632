import { describe, expect, test } from "vitest";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import type { ServerKind } from "../../support/servers/server-process.ts";
import { RawConnection } from "../../support/wire/raw-connection.ts";
import { check, create, exists, getEphemerals, multi, setData } from "../../support/wire/requests.ts";
import { ScenarioClient } from "../../support/wire/scenario-client.ts";
import { Transcript } from "../../support/wire/transcript.ts";
import { compareWithApache } from "../support/apache-answers.ts";
import { APACHE_MATRIX, SUBJECT } from "../support/suite.ts";

const CONFIG = { localSessionsEnabled: true, extendedTypesEnabled: true };
const EPHEMERAL = { flags: 1 };

/** What a client with a local session sees on one server. Zxids depend on the ensemble, so they are omitted. */
async function seenAt(port: number): Promise<readonly string[]> {
  const transcript = new Transcript(0n);
  const a = new ScenarioClient("a", transcript, port, await RawConnection.open(port));
  await a.handshake();
  await a.call(create("/n"));
  await a.call(create("/e", EPHEMERAL));
  await a.call(create("/e", { op: 15, flags: 3 }));
  await a.call(create("/none/e", EPHEMERAL));
  await a.call(multi(create("/e", EPHEMERAL)));
  await a.call(multi(create("/m"), create("/e", EPHEMERAL), create("/o")));
  await a.call(multi(check("/n"), setData("/n", "x", 9), create("/e", EPHEMERAL)));
  await a.call(multi(create("/m"), create("/m", EPHEMERAL)));
  await a.call(multi(create("/none/e", { op: 15, flags: 3 })));
  await a.call(multi(create("/t", { op: 21, flags: 5 }), create("/c", { op: 19, flags: 4 })));
  await a.call(exists("/m"));
  await a.call(getEphemerals("/"));
  a.connection.destroy();
  return transcript.steps.map(
    ({ step, seen }) => `${step}: ${seen.replace(/[cmp]?z(?:xid=)?[+-]\S+/g, "z")}`,
  );
}

async function seenIn(kind: ServerKind, role: "leader" | "follower"): Promise<readonly string[]> {
  await using ensemble = await EnsembleProcesses.start({ members: [kind, kind, kind], config: CONFIG }, 2);
  return await seenAt(ensemble.member(role === "leader" ? 2 : 1).port);
}

describe.each(APACHE_MATRIX)("local sessions that may not be upgraded, compared with %s", (apache) => {
  test.each(["leader", "follower"] as const)(
    "on a %s",
    async (role) => {
      const ours = await seenIn(SUBJECT, role);
      expect(ours[0]).toContain("connected");
      await compareWithApache(
        () => seenIn(apache, role),
        (theirs) => expect(ours).toEqual(theirs),
      );
    },
    120_000,
  );
});
