import { type Zxid, zxidFromHex } from "../../protocol/zxid.ts";

/** What a server is doing, as seen from outside. */
export type MemberActivity = "leader" | "follower" | "observer" | "not serving" | "unreachable";

/** A server's status according to its response to `srvr`. */
export interface MemberProbe {
  readonly state: MemberActivity;
  /** The last txn that it has applied. Only a serving member reports it. */
  readonly zxid?: Zxid | undefined;
  /** Set while it waits to join. It is `new` if it is empty and knows of no ensemble. */
  readonly joining?: "new" | "returning" | undefined;
}

export const UNREACHABLE: MemberProbe = Object.freeze({ state: "unreachable" });

/** The line that a waiting server adds to its response to `srvr`. */
export function joiningLine(isNew: boolean): string {
  return `Joining: ${isNew ? "new" : "returning"}\n`;
}

/** Parses a response to `srvr`. A standalone or read-only server does not serve as a member. */
export function parseProbe(response: string): MemberProbe {
  if (response === "") return UNREACHABLE;
  const mode = /^Mode: (leader|follower|observer)$/m.exec(response)?.[1] as MemberActivity | undefined;
  if (mode !== undefined)
    return { state: mode, zxid: zxidFromHex(/^Zxid: 0x([0-9a-f]+)$/m.exec(response)?.[1] ?? "") };
  const joining = /^Joining: (new|returning)\n/m.exec(response)?.[1] as MemberProbe["joining"];
  return { state: "not serving", joining };
}

export function isServingMember({ state }: MemberProbe): boolean {
  return state !== "not serving" && state !== "unreachable";
}
