import { expect, test } from "vitest";
import { SessionMoves } from "../../../../../src/core/pipeline/move/session-moves.ts";
import { newConnection, newContext } from "../../../../support/core/pipeline-parts.ts";

test("moves need no timer until a client has negotiated them", () => {
  const moves = new SessionMoves(newContext({ offersMoves: true, recordsMoves: true }));
  expect(moves.nextDeadline).toBe(Number.POSITIVE_INFINITY);
  moves.adopt([newConnection(1, { move: {} })]);
  expect(moves.nextDeadline).toBe(0);
});
