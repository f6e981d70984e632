import type { MachineOptions } from "../../../src/core/pipeline/machine-options.ts";
import type { LogEntry } from "../../../src/core/ready.ts";
import { sessionPassword } from "../../../src/core/session/session-password.ts";
import type { ErrorCode } from "../../../src/protocol/error-code.ts";
import { Int64 } from "../../../src/protocol/int64.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { DeleteRequest, SyncRequest } from "../../../src/protocol/records/proto.ts";
import type { LoggedTxn, TxnBody } from "../../../src/protocol/txn.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { CoreHarness, type HarnessClient, type HarnessOptions } from "./core-harness.ts";

export const SESSION: Int64 = new Int64(2 << 24, 1);
export const WRITE: TxnBody = { type: OpCode.setData, path: "/", data: null, version: 1 };
export const failure = (err: ErrorCode): TxnBody => ({ type: OpCode.error, err });

export const sendWrite = (client: HarnessClient): number =>
  client.request(OpCode.delete, DeleteRequest.encode({ path: "/a", version: -1 }));
export const sendSync = (client: HarnessClient): number =>
  client.request(OpCode.sync, SyncRequest.encode({ path: "/" }));

/** Takes all replies. */
export const repliedXids = (client: HarnessClient): number[] =>
  Array.from({ length: client.frames.length }, () => client.reply().xid);

/** A follower whose leader is the test, which decides the order of commits and revalidations. */
export class ScriptedFollower extends CoreHarness {
  readonly forwardedXids: number[];

  constructor(machine: Partial<MachineOptions> = {}, server: HarnessOptions["server"] = {}) {
    const xids: number[] = [];
    const leader = {
      forward: ({ xid }: { xid: number }) => void xids.push(xid),
      revalidateSession() {},
      confirmSessions() {},
    };
    super({ server, machine: { role: "follower", leader, ...machine } });
    this.forwardedXids = xids;
  }

  /** A connection whose handshake waits for the leader. */
  reconnect(session: Int64 = SESSION, timeoutMs = 12_000): HarnessClient {
    const client = this.open();
    client.connect(timeoutMs, session, sessionPassword(session));
    return client;
  }

  revalidate(session: Int64 = SESSION, isValid = true): void {
    this.machine.revalidated(session, isValid);
    this.settle();
  }

  resume(session: Int64 = SESSION): HarnessClient {
    const client = this.reconnect(session);
    this.revalidate(session);
    client.flush();
    return client;
  }

  nextTxn(cxid: number, body: TxnBody): [LoggedTxn, LogEntry] {
    const zxid = (this.lastZxid + 1) as Zxid;
    const header = { clientId: SESSION, cxid, zxid, time: 0, type: body.type };
    return [
      { header, body, digest: undefined },
      { zxid, bytes: new Uint8Array(0) },
    ];
  }

  commit(cxid: number, body: TxnBody = WRITE): void {
    this.machine.committed(...this.nextTxn(cxid, body));
    this.settle();
  }
}
