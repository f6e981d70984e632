import { expect, test } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { makeZxid } from "../../../../src/protocol/zxid.ts";
import { MemberChanges } from "../../../../src/server/backup/member-changes.ts";
import { override } from "../../../support/override.ts";
import { serverParts } from "../../../support/servers/server-parts.ts";

function leader() {
  const clock = new VirtualClock();
  const quorum = { sentSnapshots: 0, membership: ["server.1=a:1:2"] };
  const parts = serverParts({ ports: { clock }, view: { quorum: () => quorum } });
  const changes = new MemberChanges(parts);
  changes.backupBegins();
  const backsUp = (): boolean => {
    const isAdmitted = changes.admitsBackup();
    if (isAdmitted) changes.backupBegins();
    return isAdmitted;
  };
  return { clock, quorum, database: parts.machine().database, backsUp };
}

test("a snapshot, a change of members and an election each call for one backup", () => {
  const { quorum, database, backsUp } = leader();
  for (const change of [
    () => quorum.sentSnapshots++,
    () => quorum.membership.push("server.2=b:1:2"),
    () => override(database, { lastProcessedZxid: makeZxid(2, 0) }),
  ]) {
    expect(backsUp()).toBe(false);
    change();
    expect([backsUp(), backsUp()]).toEqual([true, false]);
  }
});

test("a member that restarts in a loop causes ten backups, then one every five minutes, and a last one", async () => {
  const { clock, quorum, backsUp } = leader();
  await clock.advance(86_400_000);
  const seconds: number[] = [];
  for (let second = 0; second < 1800; second++) {
    if (second < 700) quorum.sentSnapshots++;
    if (backsUp()) seconds.push(second);
    await clock.advance(1000);
  }
  expect(seconds).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 300, 600, 900]);
});

test("every step of replacing many hosts gets its backup, but changing roles does not lift the limit", () => {
  const { quorum, backsUp } = leader();
  for (let id = 2; id <= 8; id++) {
    for (const step of [
      () => quorum.sentSnapshots++,
      () => quorum.membership.push(`server.${id}=h${id}:1:2:observer`),
      () => quorum.membership.splice(1, 1, `server.${id}=h${id}:1:2:participant`),
      () => quorum.membership.shift(),
    ]) {
      step();
      expect(backsUp()).toBe(true);
    }
  }
  const admitted = Array.from({ length: 20 }, (_, at) => {
    quorum.membership[0] = `server.8=h8:1:2:${at % 2 ? "participant" : "observer"}`;
    return backsUp();
  });
  expect(admitted.filter(Boolean)).toHaveLength(9);
});
