import { listed } from "../../base/text.ts";
import { LoopbackOnlyError } from "../member.ts";
import type { MemberMonitor } from "../member-monitor.ts";

const WORDS = { connections: "cons", ephemerals: "dump", watches: "wchc" } as const;

type List = keyof typeof WORDS;

/** Explains which lists the members have not provided. Members that lack the same ones for one reason share a note. */
export function unlistedNotes(unlisted: Readonly<Record<List, readonly MemberMonitor[]>>): string[] {
  const notes = new Map<string, { lists: List[]; reason: string; names: string[] }>();
  for (const monitor of new Set(Object.values(unlisted).flat())) {
    const lists = (Object.keys(WORDS) as List[]).filter((list) => unlisted[list].includes(monitor));
    const reason = reasonOf(monitor, listed(lists.map((list) => WORDS[list])));
    const key = `${lists} ${reason}`;
    notes.set(key, { lists, reason, names: [...(notes.get(key)?.names ?? []), monitor.member.name] });
  }
  return [...notes.values()].map(({ lists, reason, names }) => {
    const text = names.length > 1 ? reason.replace(/^it is/, "they are") : reason;
    return `The ${listed(lists)} of ${listed(names)} are not listed: ${text}.`;
  });
}

function reasonOf({ member, status, adminFailure }: MemberMonitor, words: string): string {
  if (status.isUnqueried) return "set admin.memberUrls, because no port is known";
  if (status.role === "unreachable") return "it is unreachable";
  if (status.role === "looking") return "it is not serving clients";
  if (adminFailure instanceof LoopbackOnlyError)
    return "log in as a super user, or run the command on the server's machine";
  const remedy = member.isPeer
    ? "enable the AdminServers and check admin.memberUrls"
    : "use --admin with the ports of the AdminServers";
  return `${remedy}, or add ${words} to 4lw.commands.whitelist`;
}
