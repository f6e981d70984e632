import { completeLine } from "../commands/completion/complete-line.ts";
import { type CommandDefinition, defineCommand } from "../frame/definition.ts";

/** Declares `menagerie completion`. It takes the program lazily, because it is one of that program's commands. */
export function completionCommand(program: () => CommandDefinition): CommandDefinition {
  return defineCommand<{ complete?: boolean }>({
    name: "completion",
    group: "other",
    summary: "print a script that completes commands, flags and znode paths",
    details: `Up to 1,000 znode paths are completed from the server on the command line or in the environment, if it responds within two seconds. Add the line for your shell to its start-up file:
  bash        eval "$(menagerie completion bash)"
  zsh         eval "$(menagerie completion zsh)"
  fish        menagerie completion fish | source
  PowerShell  menagerie completion powershell | Out-String | Invoke-Expression`,
    args: [{ syntax: "<shell>", description: "the shell", choices: ["bash", "zsh", "fish", "powershell"] }],
    flags: [
      {
        syntax: "--complete",
        description: "print the candidates for $MENAGERIE_LINE; the scripts call this",
        isHidden: true,
      },
    ],
    examples: ["menagerie completion bash"],
    async run({ args, flags, variables, output }) {
      if (flags.complete) {
        output.out(await completeLine(program(), args[0]!, variables));
      } else output.out((await import("../commands/completion/scripts.ts")).COMPLETION_SCRIPTS[args[0]!]!);
      return 0;
    },
  });
}
