import type { EffectiveSettings } from "./effective-settings.ts";

/** The two programs that can run on a member's data directory. */
export type Program = "Apache" | "Menagerie";

/** The shell commands that act on one server, with the flags of `migrate plan` that set them. */
export const COMMAND_FLAGS = {
  stopApache: "--stop-apache",
  startMenagerie: "--start-menagerie",
  stopMenagerie: "--stop-menagerie",
  startApache: "--start-apache",
  check: "--check",
} as const;

export type CommandName = keyof typeof COMMAND_FLAGS;

/** A command that was not given is empty. Only `check` may stay so. */
export type Commands = Readonly<Record<CommandName, string>>;

/** One member in `plan.json`. */
export interface PlannedServer {
  readonly id: number;
  /** Its client address. */
  readonly address: string;
  readonly commands: Commands;
}

/** The contents of `plan.json`. Operators may edit the commands. */
export interface Plan {
  readonly format: 1;
  /** The members and their roles when the plan was made. A run rejects any other membership. */
  readonly membership: string;
  readonly servers: readonly PlannedServer[];
  /** The keys of the settings that may change. */
  readonly accepted?: readonly string[];
  /** The value of `--admin`. */
  readonly admin?: string | undefined;
  /** The absolute path of `--client-configuration`. */
  readonly clientConfiguration?: string | undefined;
}

/** The step that has begun and not ended. All other progress is read from the servers themselves. */
export interface OpenStep {
  readonly id: number;
  /** The program that may be running on that server. */
  readonly program: Program;
  /** The kinds of client that Apache rejected there, which its successor must reject too. */
  readonly rejected?: readonly string[] | undefined;
  /** The settings that Apache had there, without secrets. */
  readonly settings?: EffectiveSettings | undefined;
}

/** The reasons why the commands of a plan must not be run. */
export function commandProblems({ servers }: Plan): string[] {
  return (["stopApache", "startMenagerie", "stopMenagerie", "startApache"] as const).flatMap((name) => {
    const texts = servers.map(({ commands }) => commands[name].trim());
    if (texts.includes(""))
      return `The command ${name} is missing. Give ${COMMAND_FLAGS[name]}, or edit plan.json.`;
    if (new Set(texts).size === texts.length) return [];
    return `The command ${name} is the same for several servers. It must act on one: use {id}, {host} or {port}.`;
  });
}
