import { describe, expect, it, onTestFinished } from "vitest";
import { patched } from "../../sim/bugs/of-moves.ts";
import { OPEN_ACL, op, parseAcl } from "../../src/client/index.ts";
import { ConnectionTracker } from "../../src/client/move/connection-tracker.ts";
import { JOURNAL_DATA_BYTES_MAX } from "../../src/core/move/journal-format.ts";
import { ErrorCode } from "../../src/protocol/error-code.ts";
import { JuteReader } from "../../src/protocol/jute-reader.ts";
import { OpCode, Xid } from "../../src/protocol/opcode.ts";
import { type MoveScene, moveScene } from "../support/move/move-scene.ts";
import { framesOf, type RelayedApplication } from "../support/move/relayed-application.ts";

const creation = (path: string, flags = 0) => ({ path, data: Buffer.from(path), acl: OPEN_ACL, flags });
const change = (path: string, text = "new", version = -1) => ({ path, data: Buffer.from(text), version });
const ALICE = { type: 0, scheme: "digest", auth: Buffer.from("alice:s3cr3t") };
const NOBODY = parseAcl("digest:bob:x:cdrwa");

/** Waits until the server has sent the reply, which the application does not get. */
const untilWithheld = ({ until }: MoveScene, application: RelayedApplication, xid: number) =>
  until("the server has answered", () =>
    framesOf(application.withheld!).some((each) => each.readInt32BE(0) === xid),
  );

const untilAnswered = ({ until }: MoveScene, application: RelayedApplication, xid: number) =>
  until("the request is answered", () => application.errOf(xid) !== undefined);

/** Sends every kind of write, with reads between them, and returns the last xid. */
function sendEverything(application: RelayedApplication, top: string): number {
  const a = `${top}/a`;
  const b = `${top}/b`;
  const send = application.send.bind(application);
  send("exists", { path: a, watch: true });
  send("create2", creation(a));
  send("getChildren2", { path: top, watch: true });
  send("getData", { path: a, watch: true });
  send("setData", change(a));
  send("setData", change(a, "stale", 0));
  send("create", creation(`${a}/s-`, 3));
  send("sync", { path: a });
  send("setACL", { path: a, acl: parseAcl("world:anyone:cdrw"), version: -1 });
  send("getData", { path: a, watch: false });
  const ops = [
    { type: OpCode.create2, ...creation(b) },
    { type: OpCode.setData, ...change(b) },
    { type: OpCode.setData, ...change(b, "newer") },
    { type: OpCode.delete, path: b, version: -1 },
  ];
  send("multi", { ops });
  send("multi", { ops: [...ops, { type: OpCode.check, path: b, version: 0 }] });
  send("getData", { path: b, watch: true });
  send("createIfNotExists", creation(a));
  send("createContainer", creation(b, 4));
  send("tryRemove", { path: b, version: -1 });
  send("getChildren", { path: a, watch: true });
  return send("removeRecursive", { path: a, limit: 10 });
}

describe("the replay after a move", () => {
  it("is what the first server has sent, wherever the connection breaks", () =>
    moveScene(
      async (scene) => {
        const { other, settled } = scene;
        const application = await scene.application();
        const send = application.send.bind(application);
        // The xids wrap around within the first pipeline, which the checkers would take for a wrong order.
        application.xid = 0x7fff_ffff - 8;
        for (let frames = 0, total = 1; frames < total; frames++) {
          const top = `/t${frames}`;
          send("create", creation(top));
          // Alternate between one-shot watches alone, and those under a recursive or a persistent one.
          const watch =
            frames % 3 === 0
              ? send("sync", { path: top })
              : send("addWatch", { path: top, mode: frames % 3 === 1 ? 1 : 0 });
          await untilAnswered(scene, application, watch);
          const before = application.frames.length;
          application.withhold();
          await untilWithheld(scene, application, sendEverything(application, top));
          await settled(other.create(`${top}/later`));
          await scene.wait(100);
          const sent = framesOf(application.withheld!);
          const all = Buffer.concat(application.withheld!);
          const next = sent[frames];
          total = Math.max(total, sent.length);
          // The last frame arrives in part.
          await scene.interrupt(application, next === undefined ? all.length : all.indexOf(next) + 5);
          expect(application.loss).toBeUndefined();
          await untilAnswered(scene, application, send("sync", { path: top }));
          expect(application.frames.slice(before, -1), `after ${frames} frames`).toEqual(sent);
        }
        expect(application.movedTo.length).toBeGreaterThan(25);
      },
      { checkers: [] },
    ));

  it("reports a znode that was created and deleted meanwhile, and keeps the watches that have not fired", () =>
    moveScene(async (scene) => {
      const { other, settled } = scene;
      await settled(
        Promise.all([other.create("/quiet"), other.create("/removed"), other.create("/restored")]),
      );
      const application = await scene.application();
      application.send("exists", { path: "/flicker", watch: true });
      application.send("getData", { path: "/quiet", watch: true });
      application.send("getData", { path: "/removed", watch: true });
      application.send("removeWatches", { path: "/removed", type: 3 });
      const lists = { dataWatches: ["/restored"], existWatches: ["/quiet"], childWatches: ["/restored"] };
      application.send("setWatches", { relativeZxid: other.lastZxid, ...lists }, Xid.setWatches);
      await untilAnswered(scene, application, application.send("getData", { path: "/quiet", watch: true }));
      application.withhold();
      await settled(
        Promise.all([other.create("/flicker"), other.delete("/flicker"), other.set("/restored", "x")]),
      );
      await scene.interrupt(application);
      for (const path of ["/removed", "/quiet", "/restored"]) await settled(other.delete(path));
      await scene.wait(100);
      expect(application.events).toEqual([
        "1 /quiet",
        "1 /flicker",
        "3 /restored",
        "2 /quiet",
        "2 /restored",
      ]);
    }));

  describe("of a multi whose events have arrived in part", () => {
    const breakWithin = () =>
      moveScene(async (scene) => {
        const application = await scene.application();
        await untilAnswered(scene, application, application.send("addWatch", { path: "/", mode: 1 }));
        application.withhold();
        await scene.settled(scene.other.multi([op.create("/a"), op.set("/a", "x"), op.set("/a", "y")]));
        await scene.wait(100);
        const all = Buffer.concat(application.withheld!);
        await scene.interrupt(application, all.lastIndexOf("/a"));
        expect(application.events).toEqual(["1 /a", "3 /a", "3 /a"]);
      });

    it("has only the others", breakWithin);

    it("has all with the planted bug that the mover repeats them", async () => {
      const { received } = ConnectionTracker.prototype;
      onTestFinished(
        patched(ConnectionTracker.prototype, {
          received(frame, xid) {
            return received.call(this, frame, xid) || xid === Xid.notification;
          },
        }),
      );
      await expect(breakWithin()).rejects.toThrow(/to deeply equal/);
    });
  });

  it("keeps the watches of Keeper's multiRead, and its dialect", () =>
    moveScene(
      async (scene) => {
        const application = await scene.application();
        await scene.settled(scene.other.create("/a"));
        application.send("getData", { path: "/keeper/api_version", watch: false });
        const ops = ["/missing", "/a"].map((path) => ({ type: OpCode.getData, path, watch: true }));
        const first = application.send("multiRead", { ops });
        await untilAnswered(scene, application, first);
        await scene.interrupt(application);
        await scene.settled(
          Promise.all([
            scene.other.create("/missing"),
            scene.other.delete("/missing"),
            scene.other.create("/a/b"),
          ]),
        );
        await untilAnswered(
          scene,
          application,
          application.send("multiRead", { ops: [{ ...ops[0], watch: false }] }),
        );
        // Keeper's form keeps the operation's type in the header of a failed part.
        expect(new JuteReader(application.frames.at(-1)!.subarray(16)).readInt()).toBe(OpCode.getData);
        await scene.settled(scene.other.set("/a", "x"));
        await scene.wait(100);
        expect(application.events).toEqual(["3 /a"]);
      },
      { settings: ["keeperDiscovery.enabled=true"] },
    ));

  it("carries credentials over, and gives none of them to an earlier request", () =>
    moveScene(async (scene) => {
      const { other, settled } = scene;
      await settled(other.addAuth("digest", "alice:s3cr3t"));
      await settled(other.create("/secret", { acl: parseAcl("auth::cdrwa") }));
      const application = await scene.application();
      application.withhold();
      const before = application.send("getData", { path: "/secret", watch: false });
      application.send("auth", ALICE, Xid.auth);
      const after = application.send("setData", change("/secret"));
      await scene.wait(100);
      await scene.interrupt(application);
      await untilAnswered(scene, application, after);
      await scene.interrupt(application);
      const last = application.send("getData", { path: "/secret", watch: false });
      await untilAnswered(scene, application, last);
      expect(application.frames.map((frame) => [frame.readInt32BE(0), frame.readInt32BE(12)])).toEqual([
        [before, ErrorCode.NOAUTH],
        [Xid.auth, 0],
        [after, 0],
        [last, 0],
      ]);
    }));

  it("leaves out the events that an ACL has denied", () =>
    moveScene(async (scene) => {
      const application = await scene.application();
      await untilAnswered(scene, application, application.send("addWatch", { path: "/", mode: 1 }));
      application.withhold();
      await scene.settled(
        Promise.all([scene.other.create("/hidden", { acl: NOBODY }), scene.other.create("/shown")]),
      );
      await scene.interrupt(application);
      expect([application.loss, ...application.events]).toEqual([undefined, "1 /shown"]);
    }));
});

describe("the application sees a connection loss, and no reply,", () => {
  type Steps = (scene: MoveScene, application: RelayedApplication) => Promise<unknown>;
  const watchAll: Steps = async (scene, application) => {
    await untilAnswered(scene, application, application.send("addWatch", { path: "/", mode: 1 }));
    application.withhold();
  };
  const writeUnanswered = (scene: MoveScene, application: RelayedApplication, xid?: number) => {
    application.withheld ??= [];
    return untilWithheld(scene, application, application.send("setData", change("/a"), xid));
  };

  it.each<[string, Steps, RegExp]>([
    [
      "if a missed event is of a znode that has been locked since",
      async (scene, application) => {
        await watchAll(scene, application);
        await scene.settled(
          Promise.all([
            scene.other.set("/a", "x"),
            scene.other.setAcl("/a", NOBODY),
            scene.other.delete("/a"),
          ]),
        );
      },
      /denies access/,
    ],
    [
      "if a missed event names a child of a znode that it may not list",
      async (scene, application) => {
        await scene.settled(scene.other.setAcl("/a", parseAcl("world:anyone:c")));
        await watchAll(scene, application);
        await scene.settled(scene.other.create("/a/name"));
      },
      /denies access/,
    ],
    [
      "if it may no longer see the result of its write",
      async (scene, application) => {
        await writeUnanswered(scene, application);
        await scene.settled(scene.other.setAcl("/a", NOBODY));
      },
      /denies access/,
    ],
    [
      "if a read needs data that was too large to keep",
      async (scene, application) => {
        await scene.settled(scene.other.set("/a", Buffer.alloc(JOURNAL_DATA_BYTES_MAX + 1)));
        application.withhold();
        application.send("getData", { path: "/a", watch: false });
        await writeUnanswered(scene, application);
      },
      /no longer has the txns/,
    ],
    [
      "if two unanswered writes have one xid",
      async (scene, application) => {
        await writeUnanswered(scene, application, 7);
        await writeUnanswered(scene, application, 7);
      },
      /not those of its unanswered writes/,
    ],
    [
      "if a write has an xid that servers use",
      (scene, application) => writeUnanswered(scene, application, -1001),
      /^broke$/,
    ],
    [
      "if another program has resumed the session",
      async (scene, application) => {
        await writeUnanswered(scene, application);
        await scene.application([scene.leader], application.session);
      },
      /not those of its unanswered writes/,
    ],
    [
      "after it has sent a SASL token of its own",
      (scene, application) =>
        untilAnswered(scene, application, application.send("sasl", { token: new Uint8Array(0) })),
      /^broke$/,
    ],
    [
      "after it has sent a closeSession",
      async (_scene, application) => {
        application.withhold();
        application.send("closeSession");
      },
      /^broke$/,
    ],
  ])("%s", (_name, steps, reason) =>
    moveScene(
      async (scene) => {
        await scene.settled(scene.other.create("/a"));
        const application = await scene.application();
        await steps(scene, application);
        const { frames } = application;
        await scene.interrupt(application);
        expect(application.loss).toMatch(reason);
        expect(application.frames).toEqual(frames);
      },
      { checkers: [] },
    ),
  );
});
