import { serverLine } from "../shapes/shape.ts";

/** One reconfig, and the ensemble that it is applied to. The voter with the highest id leads. */
export interface ReconfigCase {
  readonly name: string;
  readonly voters: readonly number[];
  readonly observers?: readonly number[];
  /** The new `server.N` lines, by sid. A server that is not a member yet is started beforehand. */
  readonly joining?: Readonly<Record<number, string>>;
  readonly leaving?: readonly number[];
}

/** A moved port is this far above the usual one. */
export const PORT_SHIFT = 10_000;

const voter = (sid: number) => ({ [sid]: serverLine(sid, "participant") });
const observer = (sid: number) => ({ [sid]: serverLine(sid, "observer") });
const moved = (sid: number, from: number) => ({
  [sid]: serverLine(sid, "participant").replace(`:${from}:`, `:${from + PORT_SHIFT}:`),
});

export const CHANGES: readonly ReconfigCase[] = [
  { name: "add a voter to one", voters: [1], joining: voter(2) },
  { name: "add a voter with a lower id to one", voters: [2], joining: voter(1) },
  { name: "add two voters to one", voters: [1], joining: { ...voter(2), ...voter(3) } },
  { name: "add an observer to one", voters: [1], joining: observer(2) },
  { name: "add a voter to two", voters: [1, 2], joining: voter(3) },
  { name: "add a voter to three", voters: [1, 2, 3], joining: voter(4) },
  { name: "replace the only voter", voters: [1], joining: voter(2), leaving: [1] },
  { name: "replace the leader of two", voters: [1, 2], joining: voter(3), leaving: [2] },
  { name: "remove the follower of two", voters: [1, 2], leaving: [1] },
  { name: "remove the leader of two", voters: [1, 2], leaving: [2] },
  { name: "remove the leader of three", voters: [1, 2, 3], leaving: [3] },
  { name: "promote an observer of two", voters: [1, 2], observers: [3], joining: voter(3) },
  {
    name: "promote an observer and remove a voter",
    voters: [1, 2, 3],
    observers: [4],
    joining: voter(4),
    leaving: [1],
  },
  { name: "demote the follower of two", voters: [1, 2], joining: observer(1) },
  { name: "demote the leader of two", voters: [1, 2], joining: observer(2) },
  { name: "demote the leader of three", voters: [1, 2, 3], joining: observer(3) },
  { name: "move the election port of the only voter", voters: [1], joining: moved(1, 3888) },
  { name: "move the election port of the leader", voters: [1, 2], joining: moved(2, 3888) },
  { name: "move the election port of a follower", voters: [1, 2], joining: moved(1, 3888) },
  { name: "move the quorum port of the only voter", voters: [1], joining: moved(1, 2888) },
  { name: "move the quorum port of the leader", voters: [1, 2], joining: moved(2, 2888) },
  { name: "move the quorum port of a follower", voters: [1, 2], joining: moved(1, 2888) },
];
