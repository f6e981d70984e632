import { PacketType } from "../../src/core/zab/packets.ts";
import { QuorumPacket } from "../../src/protocol/records/quorum.ts";
import type { PlantedBug } from "../run/ensemble-run.ts";
import { type MemberState, MemberStates, type Move, Table } from "./member-states.ts";
import { bytesOf, type ModelDisk } from "./model-disk.ts";
import { type Message, SIDS } from "./model-member.ts";

/** How often each event may happen. One member is frozen at any time, and `switches` limits how often that changes. */
export interface Bounds {
  readonly crashes: number;
  readonly resets: number;
  readonly timeouts: number;
  readonly writes: number;
  readonly switches: number;
  /** A state is left out if a member is beyond this epoch or election round. */
  readonly epochs: number;
  readonly rounds: number;
}

/** What the clients have seen. */
interface Seen {
  /** By epoch. */
  readonly leaders: Readonly<Record<number, number>>;
  /** Each write with the epoch in which it was acknowledged. */
  readonly acknowledged: readonly (readonly [string, number])[];
  readonly longest: readonly string[];
}

/** The ids of three members' states, six votes, twelve queues and what was seen; then the budgets and the frozen member. */
export type State = Int32Array;
const [VOTES, QUEUES, SEEN, FROZEN] = [3, 9, 21, 27];
const BUDGETS = { crashes: 22, resets: 23, timeouts: 24, writes: 25, switches: 26 } as const;
export const STATE_SIZE = 28;
/** Two ids make one key. */
const IDS_MAX = 2 ** 24;

export interface Action {
  /** Its name in a trace, such as `2:flush`. */
  readonly name: string;
  readonly sid: number;
  readonly isVote: boolean;
  isEnabled(state: State): boolean;
  /** @throws Error if a property is violated */
  perform(state: State): void;
  /** The message that it would deliver. */
  detail?(state: State): string;
}

const pairOf = (from: number, to: number): number => 2 * (from - 1) + (to > from ? to - 2 : to - 1);
const queueOf = (from: number, to: number, isFromLearner: boolean): number =>
  QUEUES + 2 * pairOf(from, to) + (isFromLearner ? 0 : 1);
const contains = (all: readonly string[], some: readonly string[]): boolean =>
  some.every((each) => all.includes(each));

/** Three members, the messages between them, and all that can happen next. */
export class Model {
  readonly members: MemberStates;
  readonly actions: readonly Action[];
  readonly #queues = new Table<readonly number[]>();
  readonly #seen = new Table<Seen>();
  readonly #pushed = new Map<number, number>();
  readonly #popped: number[] = [];
  readonly #judged = new Map<number, number>();

  constructor(bug?: PlantedBug) {
    this.members = new MemberStates(bug);
    this.#queues.idOf([]);
    this.actions = SIDS.flatMap((sid) => [...this.#deliveriesTo(sid), ...this.#eventsOf(sid)]);
  }

  /** All members have restarted, and none is frozen yet. Two writes were acknowledged, and member 1 has missed one. */
  initial(bounds: Bounds): State {
    const past = new Model();
    const empty = SIDS.map(() => ({ log: [], accepted: 0, current: 0, starts: 0 }));
    const before = past.#start(empty, { leaders: {}, acknowledged: [], longest: [] });
    for (const frozen of [0, 1]) {
      before[BUDGETS.writes] = 1;
      before[FROZEN] = frozen;
      const next = () => past.actions.find((action) => action.isEnabled(before));
      for (let action = next(); action !== undefined; action = next()) action.perform(before);
    }
    const seen = past.#seen.at(before[SEEN]!);
    if (seen.acknowledged.length !== 2) throw new Error("the first writes were not acknowledged");
    const disks = SIDS.map((sid) => ({ ...past.memberIn(before, sid).disk, starts: 1 }));
    const state = this.#start(disks, seen);
    for (const [name, at] of Object.entries(BUDGETS)) state[at] = bounds[name as keyof typeof BUDGETS];
    state[BUDGETS.switches]!++;
    state[FROZEN] = -1;
    return state;
  }

  memberIn(state: State, sid: number): MemberState {
    return this.members.states.at(state[sid - 1]!);
  }

  #start(disks: readonly ModelDisk[], seen: Seen): State {
    const state = new Int32Array(STATE_SIZE);
    state[SEEN] = this.#seen.idOf(seen);
    for (const sid of SIDS) this.#apply(state, sid, this.members.start(sid, disks[sid - 1]!));
    return state;
  }

  #action(sid: number, name: string, parts: Omit<Action, "sid" | "name" | "isVote">): Action {
    const mayAct = (frozen: number): boolean => frozen !== sid && (frozen >= 0 || name === "freeze");
    const isEnabled = (state: State): boolean => mayAct(state[FROZEN]!) && parts.isEnabled(state);
    return { ...parts, sid, name: `${sid}:${name}`, isVote: name.startsWith("vote"), isEnabled };
  }

  #deliveriesTo(sid: number): Action[] {
    const others = SIDS.filter((other) => other !== sid);
    const votes = others.map((from) => {
      const at = VOTES + pairOf(from, sid);
      const perform = (state: State): void => {
        const vote = state[at]!;
        state[at] = 0;
        this.#run(state, sid, vote);
      };
      return this.#action(sid, `vote${from}`, { isEnabled: (state) => state[at] !== 0, perform });
    });
    return [
      ...votes,
      ...others.flatMap((from) => [true, false].map((side) => this.#delivery(from, sid, side))),
    ];
  }

  #delivery(from: number, sid: number, isFromLearner: boolean): Action {
    const at = queueOf(from, sid, isFromLearner);
    const head = (state: State): Message => this.members.messages.at(this.#queues.at(state[at]!)[0]!);
    return this.#action(sid, `${isFromLearner ? "learner" : "leader"}${from}`, {
      isEnabled: (state) =>
        state[at] !== 0 && (head(state).kind !== "dial" || this.memberIn(state, sid).isListening),
      perform: (state) => {
        const queue = this.#queues.at(state[at]!);
        state[at] = this.#popped[state[at]!] ??= this.#queues.idOf(queue.slice(1));
        this.#run(state, sid, queue[0]!);
      },
      detail(state) {
        const message = head(state);
        if (message.kind !== "packet") return message.kind;
        const { type } = QuorumPacket.decode(bytesOf(message.hex));
        return Object.entries(PacketType).find(([, each]) => each === type)?.[0] ?? `type ${type}`;
      },
    });
  }

  #eventsOf(sid: number): Action[] {
    const others = SIDS.filter((other) => other !== sid);
    const { messages } = this.members;
    const giving = (message: Message): Action["perform"] => {
      const input = messages.idOf(message);
      return (state) => this.#run(state, sid, input);
    };
    const event = (
      name: string,
      isPossible: (own: MemberState) => boolean,
      perform: Action["perform"],
      budget?: number,
    ) =>
      this.#action(sid, name, {
        isEnabled: (state) =>
          (budget === undefined || state[budget]! > 0) && isPossible(this.memberIn(state, sid)),
        perform(state) {
          if (budget !== undefined) state[budget]!--;
          perform(state);
        },
      });
    const restart = giving({ kind: "crash" });
    const resets = [false, true].map((isFromLearner) =>
      messages.idOf({ kind: "reset", from: sid, isFromLearner }),
    );
    const crash = (state: State): void => {
      for (const other of others) {
        state[VOTES + pairOf(other, sid)] = 0;
        for (const side of [true, false]) {
          state[queueOf(other, sid, side)] = 0;
          this.#push(state, queueOf(sid, other, side), resets[Number(side)]!);
        }
      }
      restart(state);
    };
    return [
      event("flush", ({ hasWork }) => hasWork, giving({ kind: "flush" })),
      event("wait", ({ isWaiting }) => isWaiting, giving({ kind: "wait" })),
      event("timeout", ({ isWaiting }) => !isWaiting, giving({ kind: "timeout" }), BUDGETS.timeouts),
      event("write", ({ leads }) => leads, giving({ kind: "write" }), BUDGETS.writes),
      event("crash", () => true, crash, BUDGETS.crashes),
      ...others.map((from) =>
        event(
          `reset${from}`,
          ({ isFollowing }) => isFollowing,
          giving({ kind: "reset", from, isFromLearner: false }),
          BUDGETS.resets,
        ),
      ),
      event(
        "freeze",
        () => true,
        (state) => void (state[FROZEN] = sid),
        BUDGETS.switches,
      ),
    ];
  }

  #run(state: State, sid: number, input: number): void {
    this.#apply(state, sid, this.members.move(state[sid - 1]!, input));
  }

  #push(state: State, at: number, message: number): void {
    const key = state[at]! * IDS_MAX + message;
    if (!this.#pushed.has(key))
      this.#pushed.set(key, this.#queues.idOf([...this.#queues.at(state[at]!), message]));
    state[at] = this.#pushed.get(key)!;
  }

  #apply(state: State, sid: number, { to, effects }: Move): void {
    state[sid - 1] = to;
    for (const effect of effects) {
      if (effect.kind === "acknowledged") {
        const seen = this.#seen.at(state[SEEN]!);
        const added = effect.history.filter((write) => !seen.acknowledged.some(([known]) => known === write));
        const acknowledged = [...seen.acknowledged, ...added.map((write) => [write, effect.epoch] as const)];
        state[SEEN] = this.#seen.idOf({ ...seen, acknowledged });
      } else if (effect.kind === "vote") state[VOTES + pairOf(sid, effect.to)] = effect.id;
      else this.#push(state, queueOf(sid, effect.to, effect.kind === "toLeader"), effect.id);
    }
    const member = this.members.states.at(to);
    if (member.history === undefined) return;
    const key = to * IDS_MAX + state[SEEN]!;
    if (!this.#judged.has(key))
      this.#judged.set(key, this.#seen.idOf(judge(this.#seen.at(state[SEEN]!), member, member.history)));
    state[SEEN] = this.#judged.get(key)!;
  }
}

/** Adds a serving member to what was seen. @throws Error if it violates S1, S2 or S9 */
function judge(seen: Seen, { sid, leads, epoch }: MemberState, history: readonly string[]): Seen {
  const { leaders, acknowledged, longest } = seen;
  if (leads && (leaders[epoch] ?? sid) !== sid) throw new Error(`epoch ${epoch} has two leaders`);
  if (leads && acknowledged.some(([write, inEpoch]) => inEpoch < epoch && !history.includes(write)))
    throw new Error(`member ${sid} leads epoch ${epoch} without an acknowledged write`);
  if (!contains(history, longest) && !contains(longest, history))
    throw new Error("two members have served diverging histories");
  return {
    leaders: leads ? { ...leaders, [epoch]: sid } : leaders,
    acknowledged,
    longest: history.length > longest.length ? history : longest,
  };
}
