import type { PlantedBug } from "../run/ensemble-run.ts";
import { fingerprint } from "./fingerprint.ts";
import { historyOf, type ModelDisk } from "./model-disk.ts";
import { type Effect, type Message, ModelMember } from "./model-member.ts";

/** So many members stay in memory. Any other is rebuilt from its inputs. */
const LIVE_MAX = 300;

/** Numbers the distinct values, from 0. */
export class Table<T> {
  readonly #ids = new Map<string, number>();
  readonly #values: T[] = [];

  get size(): number {
    return this.#values.length;
  }

  idOf(value: T, key = JSON.stringify(value)): number {
    let id = this.#ids.get(key);
    if (id === undefined) this.#ids.set(key, (id = this.#values.push(value) - 1));
    return id;
  }

  at(id: number): T {
    return this.#values[id]!;
  }
}

/** What the search needs of one state of one member. */
export interface MemberState {
  readonly sid: number;
  readonly disk: ModelDisk;
  readonly hasWork: boolean;
  readonly isWaiting: boolean;
  readonly isListening: boolean;
  readonly isFollowing: boolean;
  readonly leads: boolean;
  readonly epoch: number;
  readonly acceptedEpoch: number;
  readonly round: number;
  /** Undefined unless it serves. */
  readonly history: readonly string[] | undefined;
  readonly label: string;
  /** The state and the input that first led here. Undefined after a start from `disk`. */
  readonly origin: { readonly from: number; readonly input: number } | undefined;
  readonly moves: Map<number, Move>;
}

export interface Move {
  readonly to: number;
  readonly effects: readonly (Effect & { readonly id: number })[];
}

/** Runs each pair of a state and an input once on the production code. After that it is a lookup. */
export class MemberStates {
  readonly states = new Table<MemberState>();
  readonly messages = new Table<Message>();
  readonly #live = new Map<number, ModelMember>();
  readonly #bug: PlantedBug | undefined;

  constructor(bug: PlantedBug | undefined) {
    this.#bug = bug;
    // The id 0 stands for no message.
    this.messages.idOf({ kind: "wait" }, "");
  }

  start(sid: number, disk: ModelDisk): Move {
    return this.#record(this.#create(sid, disk), undefined);
  }

  move(from: number, input: number): Move {
    const { moves, sid, disk } = this.states.at(from);
    let move = moves.get(input);
    if (move !== undefined) return move;
    const message = this.messages.at(input);
    if (message.kind === "crash") move = this.start(sid, { ...disk, starts: disk.starts + 1 });
    else {
      const member = this.#take(from);
      member.receive(message);
      move = this.#record(member, { from, input });
    }
    moves.set(input, move);
    return move;
  }

  #create(sid: number, disk: ModelDisk): ModelMember {
    return new ModelMember(sid, disk, this.#bug && (this.#bug.mutate?.(sid) ?? {}));
  }

  /** Returns a member in this state, which the caller may change. */
  #take(id: number): ModelMember {
    const { sid, disk, origin } = this.states.at(id);
    let member = this.#live.get(id);
    this.#live.delete(id);
    if (member !== undefined) return member;
    member = origin === undefined ? this.#create(sid, disk) : this.#take(origin.from);
    if (origin !== undefined) member.receive(this.messages.at(origin.input));
    member.takeEffects();
    return member;
  }

  #record(member: ModelMember, origin: MemberState["origin"]): Move {
    const { peer, sid, disk, work, isListening, round } = member;
    const { acceptedEpoch, currentEpoch: epoch, isServing, state } = peer;
    const to = this.states.idOf(
      {
        ...{ sid, isListening, epoch, acceptedEpoch, round, origin },
        disk: { ...disk, log: [...disk.log] },
        hasWork: work.length > 0,
        isWaiting: Number.isFinite(member.waitEndsMs),
        isFollowing: state === "following",
        leads: isServing && state === "leading",
        history: isServing ? historyOf(peer.database) : undefined,
        label: `${state}${isServing ? ", serving" : ""}; epochs ${disk.accepted}/${disk.current}, ${disk.log.length} txns logged`,
        moves: new Map(),
      },
      fingerprint(member),
    );
    const effects = member
      .takeEffects()
      .map((effect) => ({ ...effect, id: "message" in effect ? this.messages.idOf(effect.message) : 0 }));
    this.#live.set(to, member);
    if (this.#live.size > LIVE_MAX) this.#live.delete(this.#live.keys().next().value!);
    return { to, effects };
  }
}
