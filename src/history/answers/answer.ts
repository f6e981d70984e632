import type { HistoryLine, HistoryQuestion } from "../../protocol/history.ts";
import { CONFIG_PATH } from "../../protocol/path.ts";
import { epochOf, ZXID_ZERO, type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { FindActor } from "../actor-journal.ts";
import { parseMoment } from "../moment.ts";
import { BadQuestion } from "../past-unknown.ts";
import type { Archive } from "../replay/archive.ts";
import { refuseFuture, refuseUnused, zxidAtTime } from "../replay/reach.ts";
import type { TimeMachine } from "../time-machine.ts";
import { ChangeList } from "./changes.ts";
import { checkQuestion } from "./check-question.ts";
import type { Inquiry } from "./inquiry.ts";
import { PastAccess, type Viewer } from "./past-access.ts";
import { differenceLines, stateLines } from "./states.ts";
import { focusOn } from "./txn-focus.ts";
import { undoLines } from "./undo.ts";

/** Where a question is answered, and for whom. */
export interface AnswerOptions {
  readonly machine: TimeMachine;
  /** Absent for somebody who reads the files directly, and so is not subject to ACLs. */
  readonly viewer?: Viewer | undefined;
  readonly findActor: FindActor;
  readonly nowMs: number;
  readonly nextTurn: () => Promise<void>;
  /** The most memory for all copies of the subtree together. By default there is no limit. */
  readonly bytesMax?: number;
}

/** How many copies of its subtree each question holds. */
const COPIES = { changes: 1, state: 1, diff: 2, undo: 3 };

/** Answers a question about the past. Every way of asking leads here. @throws HistoryError, DiskError */
export async function* answer(given: HistoryQuestion, options: AnswerOptions): AsyncGenerator<HistoryLine> {
  const question = checkQuestion(given);
  const { ask, path, dataBytesMax, depth = ask === "diff" || ask === "undo" ? -1 : 0 } = question;
  const { machine, viewer, findActor, nowMs, nextTurn, bytesMax = Infinity } = options;
  const archive = await machine.open(Math.floor(bytesMax / COPIES[ask]));
  const { from, to } = await rangeOf(question, archive, nowMs);
  const scope = { path, depth: depth < 0 ? Infinity : depth };
  const access = await PastAccess.of(viewer, archive, scope, Math.min(from, to) as Zxid);
  const inquiry: Inquiry = { archive, scope, access, dataBytesMax, nextTurn };
  if (ask === "changes") yield* new ChangeList(inquiry, findActor, to).lines(from, question.last);
  else {
    if (ask === "state") yield* stateLines(inquiry, to);
    else if (ask === "diff") yield* differenceLines(inquiry, from, to);
    else if (question.zxid === undefined) yield* undoLines(inquiry, from, to);
    else yield* undoLines({ ...inquiry, focus: await focusOn(archive, scope, to) }, from, to);
    yield { type: "range", from: zxidText(from), to: zxidText(to) };
  }
  yield* notesAboutFuture(question, nowMs);
  if (path === CONFIG_PATH) yield { type: "note", text: CONFIG_NOTE };
  if (viewer === undefined && Math.max(from, to) === archive.present) yield* notesAboutEnd(archive);
}

const CONFIG_NOTE = "A server also rewrites this znode from its configuration file. No log records that";

async function rangeOf(
  question: HistoryQuestion,
  archive: Archive,
  nowMs: number,
): Promise<{ from: Zxid; to: Zxid }> {
  const { ask, at, zxid } = question;
  const resolve = async (text: string, side: "start" | "end"): Promise<Zxid> => {
    const moment = text === "now" ? { zxid: archive.present } : parseMoment(text, nowMs);
    if ("timeMs" in moment) {
      if (zxid !== undefined)
        throw new BadQuestion(`"${zxid}" is not a zxid. To undo what came after a time, use "from"`);
      // A list names its gaps itself, so it may begin at a time of which nothing is known.
      return zxidAtTime(archive, moment.timeMs, ask === "changes" && side === "start");
    }
    refuseFuture(archive, moment.zxid);
    if (ask !== "changes") await refuseUnused(archive, moment.zxid);
    return moment.zxid;
  };
  const to = await resolve(zxid ?? at ?? question.to ?? "now", "end");
  if (ask === "state") return { from: to, to };
  if (zxid !== undefined) return { from: (to - 1) as Zxid, to };
  const from = question.from === undefined ? ZXID_ZERO : await resolve(question.from, "start");
  if (from <= to || ask === "diff") return { from, to };
  throw new BadQuestion(`"from" (${zxidText(from)}) is later than "to" (${zxidText(to)}). Exchange them`);
}

function* notesAboutFuture({ at, from, to }: HistoryQuestion, nowMs: number): Generator<HistoryLine> {
  for (const text of [at, from, to]) {
    const moment = parseMoment(text ?? "now", nowMs);
    if (!("timeMs" in moment) || moment.timeMs <= nowMs) continue;
    const time = new Date(moment.timeMs).toISOString();
    yield { type: "note", text: `${time} is in the future. Check the date and the time zone` };
  }
}

/** Without a server, nobody can confirm where the committed txns end. */
async function* notesAboutEnd(archive: Archive): AsyncGenerator<HistoryLine> {
  const newest = archive.logs.at(-1);
  const stretch = newest && (await archive.stretchesOf(newest)).at(-1);
  if (newest !== undefined && stretch?.isFollowed !== false) {
    const text = `${newest.name} cannot be read beyond offset ${stretch?.end ?? 0}: it is being written, cut off or damaged. Later changes are unknown`;
    yield { type: "note", text };
  }
  if (epochOf(archive.present) > 0) {
    yield {
      type: "note",
      text: "These are the files of one member of an ensemble. Its last txns may never have been committed",
    };
  }
}
