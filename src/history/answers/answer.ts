import type { HistoryLine, HistoryQuestion } from "../../protocol/history.ts";
import { OpCode } from "../../protocol/opcode.ts";
import { CONFIG_PATH } from "../../protocol/path.ts";
import { decodeTxn, type TxnBody } from "../../protocol/txn.ts";
import { epochOf, ZXID_ZERO, type Zxid, zxidText } from "../../protocol/zxid.ts";
import type { FindActor } from "../actor-journal.ts";
import { RECORD_BYTES_MAX } from "../index/read-records.ts";
import { parseMoment } from "../moment.ts";
import { isInScope, type Scope } from "../past.ts";
import { BadQuestion, PastUnknown } from "../past-unknown.ts";
import type { Archive } from "../replay/archive.ts";
import { recordOf, refuseFuture, zxidAtTime } from "../replay/reach.ts";
import type { TimeMachine } from "../time-machine.ts";
import { ChangeList } from "./changes.ts";
import { checkQuestion } from "./check-question.ts";
import { type Inquiry, notAllowed } from "./inquiry.ts";
import { PastAccess, type Viewer } from "./past-access.ts";
import { differenceLines, stateLines } from "./states.ts";
import { undoLines } from "./undo.ts";

/** Where a question is answered, and for whom. */
export interface AnswerOptions {
  readonly machine: TimeMachine;
  /** Absent for somebody who reads the files directly, and so is not subject to ACLs. */
  readonly viewer?: Viewer | undefined;
  readonly findActor: FindActor;
  readonly nowMs: number;
  readonly nextTurn: () => Promise<void>;
}

/** Answers a question about the past. Every way of asking leads here. @throws HistoryError, DiskError */
export async function* answer(given: HistoryQuestion, options: AnswerOptions): AsyncGenerator<HistoryLine> {
  const question = checkQuestion(given);
  const { ask, path, dataBytesMax, depth = ask === "diff" || ask === "undo" ? -1 : 0 } = question;
  const { machine, viewer, findActor, nowMs, nextTurn } = options;
  const archive = await machine.open();
  const { from, to } = await rangeOf(question, archive, nowMs);
  const scope = { path, depth: depth < 0 ? Infinity : depth };
  const access = await PastAccess.of(viewer, archive, scope, Math.min(from, to) as Zxid);
  const inquiry: Inquiry = { archive, scope, access, dataBytesMax, nextTurn };
  if (ask === "changes") yield* new ChangeList(inquiry, findActor, to).lines(from, question.last);
  else {
    if (ask === "state") yield* stateLines(inquiry, to);
    else if (ask === "diff") yield* differenceLines(inquiry, from, to);
    else yield* undoLines(question.zxid === undefined ? inquiry : await narrowed(inquiry, to), from, to);
    yield { type: "range", from: zxidText(from), to: zxidText(to) };
  }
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
    return moment.zxid;
  };
  const to = await resolve(zxid ?? at ?? question.to ?? "now", "end");
  if (ask === "state") return { from: to, to };
  if (zxid !== undefined) return { from: (to - 1) as Zxid, to };
  const from = question.from === undefined ? ZXID_ZERO : await resolve(question.from, "start");
  if (from <= to || ask === "diff") return { from, to };
  throw new BadQuestion(`"from" (${zxidText(from)}) is later than "to" (${zxidText(to)}). Exchange them`);
}

/** Narrows the undo of one txn to the child of the scope that has all its paths, so that less of the tree is loaded. */
async function narrowed(inquiry: Inquiry, zxid: Zxid): Promise<Inquiry> {
  const { archive, scope, access } = inquiry;
  const record = await recordOf(archive, zxid);
  if (record === undefined) throw new PastUnknown(`The log has no txn ${zxidText(zxid)}`);
  const paths = pathsOf(decodeTxn(record.bytes, RECORD_BYTES_MAX).body).filter((path) =>
    isInScope(scope, path),
  );
  const first = `${paths[0]}/`;
  const child: Scope = { ...scope, path: first.slice(0, first.indexOf("/", scope.path.length + 1)) };
  if (paths.length === 0 || !paths.every((path) => isInScope(child, path))) return inquiry;
  if (!access.mayRead(scope.path, null, zxid)) throw notAllowed();
  return { ...inquiry, scope: child };
}

function pathsOf(body: TxnBody): string[] {
  if (body.type === OpCode.multi) return body.txns.flatMap(pathsOf);
  return "path" in body && body.path !== null ? [body.path] : [];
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
