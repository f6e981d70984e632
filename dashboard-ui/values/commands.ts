import type { MemberStatus } from "../../src/monitor/types.ts";

/** A command of `menagerie` or of the shell between backticks. Its arguments may be quoted. */
const COMMAND = /`((?:menagerie|addauth|create) (?:'[^']*'|\\.|[^'`\\])+)`/;

/** The commands that work on files, and so have no `--server`. */
const OFFLINE =
  /^(server|ensemble|check|init|apply|migrate run|certs|passwd|log|snapshot|recover|purge|initialize|toolkit|completion|version)( |$)/;
/** These names only stand for their subcommands. */
const GROUP = /^(acl|leader|member|migrate|rule)$/;

/** The flags with which a command reaches this ensemble, if possible through a member that serves. */
export function connectionFlagsOf(members: readonly MemberStatus[]): string | undefined {
  const known = members.filter(({ commandFlags }) => commandFlags !== undefined);
  return (known.find(({ zxid }) => zxid !== undefined) ?? known[0])?.commandFlags;
}

/**
 * Splits a message into text and commands, which have the odd positions. A command that connects to a server gets
 * `flags`, because it would otherwise reach localhost:2181, which may be another ensemble.
 */
export function splitCommands(message: string, flags: string | undefined): string[] {
  return message
    .split(COMMAND)
    .map((part, at) =>
      at % 2 === 1 && flags !== undefined && lacksServer(part) ? `${part} ${flags}` : part,
    );
}

/** Whether a text without backticks, such as the advice of a finding, names a command that connects to a server. */
export function namesOnlineCommand(text: string): boolean {
  return text.match(/\bmenagerie [a-z-]+( [a-z]+)?/g)?.some(lacksServer) ?? false;
}

function lacksServer(command: string): boolean {
  const [, args] = /^menagerie (.+)/s.exec(command) ?? [];
  return (
    args !== undefined && !OFFLINE.test(args) && !GROUP.test(args) && !/ --(server|data-dir) /.test(args)
  );
}
