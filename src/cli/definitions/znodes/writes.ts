import { VERSIONS_NOTE } from "../../../actions/versions-note.ts";
import type { ImportCommandFlags } from "../../commands/znodes/import-command.ts";
import type { ImportFlags } from "../../commands/znodes/transfer-commands.ts";
import type { AclFlags, CreateFlags, DeleteFlags, SetFlags } from "../../commands/znodes/write-commands.ts";
import { type ArgumentDefinition, defineCommand, type FlagDefinition } from "../../frame/definition.ts";
import {
  AUTH_FLAGS,
  DRY_RUN_FLAG,
  SERVER_FLAGS,
  SESSION_FLAGS,
  type SessionFlags,
} from "../../frame/flags.ts";
import { seconds, wholeNumber } from "../../frame/values.ts";

/** The argument of a command about one znode. */
export const PATH: ArgumentDefinition = { syntax: "<path>", description: "the znode", complete: "znode" };

const DATA: ArgumentDefinition = {
  syntax: "[data]",
  description: "the data as text; put -- first if it starts with a dash",
};
const ACL_SYNTAX = "comma-separated scheme:id:perms entries, where perms are letters from cdrwa";
const FILE_FLAG: FlagDefinition = {
  syntax: "-f, --file <file>",
  description: "read the data from this file, byte for byte; - is standard input",
  complete: "file",
};
const EXISTING_FLAGS: readonly FlagDefinition[] = [
  { syntax: "--overwrite", description: "replace the data of existing znodes; their ACLs never change" },
  {
    syntax: "--keep-existing",
    description: "leave existing znodes as they are, and create only the missing ones",
    conflicts: ["overwrite"],
  },
];
const WIDEN_FLAG: FlagDefinition = {
  syntax: "--widen-acls",
  description: "confirm that znodes become open to more clients than their source or their nearest ancestor",
};
const EXISTING_NOTE =
  "If an existing znode has other data, nothing is written without --overwrite or --keep-existing.";

function versionFlag(what: string): FlagDefinition {
  return {
    syntax: "-v, --if-version <version>",
    description: `fail unless ${what} has this version; -1 matches any`,
    // A version wraps to negative numbers after 2^31 writes.
    parse: wholeNumber(-(2 ** 31), 2 ** 31 - 1),
  };
}

const writes = () => import("../../commands/znodes/write-commands.ts");
const transfers = () => import("../../commands/znodes/transfer-commands.ts");

export const set = defineCommand<SetFlags>({
  name: "set",
  group: "data",
  summary: "replace the data of a znode",
  args: [PATH, DATA],
  suggestedFor: ["put"],
  flags: [
    FILE_FLAG,
    versionFlag("the data"),
    {
      syntax: "-c, --create",
      description: "create the znode and its parents if they do not exist",
      conflicts: ["ifVersion"],
    },
    ...SESSION_FLAGS,
  ],
  examples: [
    "menagerie set --create /config/color blue",
    "menagerie set /config/app --file app.json --if-version 3",
  ],
  run: async (invocation) => (await writes()).set(invocation),
});

export const edit = defineCommand<SessionFlags>({
  name: "edit",
  group: "data",
  summary: "change the data of a znode in your editor",
  details:
    "The editor is $VISUAL or $EDITOR. If another client changes the znode meanwhile, nothing is stored and your version is kept in a file. A final line break that the data did not have is removed.",
  args: [PATH],
  flags: SESSION_FLAGS,
  examples: ["menagerie edit /config/app"],
  run: async (invocation) => (await import("../../commands/znodes/edit.ts")).edit(invocation),
});

export const create = defineCommand<CreateFlags>({
  name: "create",
  suggestedFor: ["mkdir", "touch"],
  group: "data",
  summary: "create a znode",
  details:
    "Standard input is read only with --file -, because a script often has a pipe there for other reasons. For a znode that lives as long as a command runs, use `menagerie lock` or `menagerie elect`.",
  args: [PATH, DATA],
  flags: [
    FILE_FLAG,
    { syntax: "-p, --parents", description: "create missing parents, with the same ACL" },
    { syntax: "-s, --sequential", description: "append a sequence number to the name" },
    {
      syntax: "-c, --container",
      description: "create a container, which is deleted when its last child is deleted",
      conflicts: ["sequential", "ttl"],
    },
    {
      syntax: "--ttl <duration>",
      description: "delete the znode when it has no children and has been unchanged for this long",
      parse: seconds(0.001, 1_000_000_000),
    },
    { syntax: "--acl <acl>", description: `${ACL_SYNTAX} (default: world:anyone:cdrwa)` },
    ...SESSION_FLAGS,
  ],
  examples: ["menagerie create -p /config/color blue", "menagerie create -s /jobs/job- --file job.json"],
  run: async (invocation) => (await writes()).create(invocation),
});

export const remove = defineCommand<DeleteFlags>({
  name: "delete",
  group: "data",
  summary: "delete a znode or a subtree",
  details: "If any znode of a subtree may not be read or deleted, nothing is deleted.",
  suggestedFor: ["rm", "del", "rmr", "deleteall"],
  args: [PATH],
  flags: [
    {
      syntax: "-R, --recursive",
      description: "also delete all descendants",
      conflicts: ["ifVersion"],
    },
    versionFlag("the data"),
    DRY_RUN_FLAG,
    ...SESSION_FLAGS,
  ],
  examples: ["menagerie delete /config/color", "menagerie delete -R /jobs --dry-run"],
  run: async (invocation) => (await writes()).remove(invocation),
});

export const acl = defineCommand({
  name: "acl",
  group: "data",
  summary: "print or replace the ACL of a znode",
  examples: [
    "menagerie acl get /config",
    "menagerie acl set /config auth::cdrwa,world:anyone:r --auth-file me.auth",
  ],
  subcommands: [
    defineCommand<AclFlags>({
      name: "get",
      summary: "print the ACL, one entry per line",
      args: [PATH],
      flags: SESSION_FLAGS,
      examples: ["menagerie acl get /config"],
      run: async (invocation) => (await import("../../commands/znodes/read-commands.ts")).getAcl(invocation),
    }),
    defineCommand<AclFlags>({
      name: "set",
      summary: "replace the ACL",
      args: [PATH, { syntax: "<acl>", description: ACL_SYNTAX }],
      flags: [
        {
          syntax: "-R, --recursive",
          description: "also set the ACL of all descendants",
          conflicts: ["ifVersion"],
        },
        { syntax: "--partial", description: "with -R, skip the znodes whose ACL you may not change" },
        versionFlag("the ACL"),
        ...SESSION_FLAGS,
      ],
      examples: ["menagerie acl set -R /config auth::cdrwa,world:anyone:r --auth-file me.auth"],
      run: async (invocation) => (await writes()).setAcl(invocation),
    }),
  ],
});

export const importTree = defineCommand<ImportCommandFlags>({
  name: "import",
  group: "data",
  summary: "create znodes from a directory or an export",
  details: [
    "The whole source is checked, and the differences are listed, before anything is written. " +
      `A change that fits into one multi is atomic. ${EXISTING_NOTE} ` +
      "If the file has several topmost znodes, they are all created under the destination. " +
      `${VERSIONS_NOTE}. The following sources are accepted:`,
    "  a directory   files become znodes and folders their parents, without .git",
    "  Menagerie     JSON, imported to its original path by default",
    "  ZooNavigator  znode-export-*.gz (up to 500 MiB uncompressed) or its JSON,",
    "                imported to the znode's name under / by default",
    "  zk-shell      the JSON from cp /path json://..., imported to its topmost path",
  ].join("\n"),
  args: [
    {
      syntax: "<file>",
      description: "a directory, or an export, which may be gzipped; - is standard input",
      complete: "file",
    },
    {
      syntax: "[path]",
      description: "the destination of the exported root (default: its original path; a directory has none)",
      complete: "znode",
    },
  ],
  flags: [
    ...EXISTING_FLAGS,
    { syntax: "--prune", description: "ask, and delete the znodes that the source lacks, except ephemerals" },
    { syntax: "-y, --yes", description: "with --prune: do not ask" },
    {
      syntax: "--acl <acl>",
      description:
        "the ACL of all new znodes (default: that in the source, or else open; within a directory, the parent's)",
    },
    WIDEN_FLAG,
    DRY_RUN_FLAG,
    { syntax: "--exit-code", description: "with --dry-run: exit with 3 if there are differences" },
    ...SESSION_FLAGS,
  ],
  examples: [
    "menagerie import config.json",
    "menagerie import config.json /staging/config --dry-run",
    "menagerie import ./config /app/config --overwrite --prune --yes",
  ],
  run: async (invocation) =>
    (await import("../../commands/znodes/import-command.ts")).importCommand(invocation),
});

/** `--to-server` and its relatives, which describe the destination of a copy. */
const DESTINATION_FLAGS = [...SERVER_FLAGS, ...AUTH_FLAGS].map(({ syntax, ...flag }) => ({
  ...flag,
  syntax: syntax.replace("--", "--to-"),
  description: `${syntax.split(" ")[0]} for the destination`,
}));

export const copy = defineCommand<ImportFlags>({
  name: "copy",
  suggestedFor: ["cp"],
  group: "data",
  summary: "copy a subtree with its ACLs, within an ensemble or to another one",
  details: `Ephemeral znodes are skipped. ${EXISTING_NOTE} Sequence counters are kept, and so are containers and TTLs unless the source is an Apache server. ${VERSIONS_NOTE}. The connection to --to-server uses only the flags for the destination, never the source's credentials or environment variables.`,
  args: [
    { syntax: "<source>", description: "the root of the subtree", complete: "znode" },
    {
      syntax: "[destination]",
      description: "the path of the copy; with --to-server, it defaults to the source path",
      complete: "znode",
    },
  ],
  flags: [
    ...EXISTING_FLAGS,
    { syntax: "--acl <acl>", description: "the ACL of all new znodes (default: that in the source)" },
    WIDEN_FLAG,
    DRY_RUN_FLAG,
    ...SESSION_FLAGS,
    ...DESTINATION_FLAGS,
  ],
  examples: [
    "menagerie copy /config /config-old",
    "menagerie copy /config --server prod:2181 --to-server staging:2181",
  ],
  run: async (invocation) => (await transfers()).copy(invocation),
});

export const move = defineCommand<ImportFlags>({
  name: "move",
  group: "data",
  suggestedFor: ["mv", "rename"],
  summary: "move a subtree with its ACLs to a new path",
  details: `The subtree is copied and then deleted, so clients can see both for a moment. A znode that changes meanwhile stays where it is, and one that is deleted meanwhile is not revived. Sequence counters are kept. ${VERSIONS_NOTE}. Rules and quotas stay at the old path, so the command warns of them, and asks before a move out of a read= or write= rule. Ephemeral znodes cannot be moved. On an Apache server, container and TTL znodes become persistent.`,
  args: [
    { syntax: "<source>", description: "the root of the subtree", complete: "znode" },
    { syntax: "<destination>", description: "the new path, whose parent must exist", complete: "znode" },
  ],
  flags: [WIDEN_FLAG, DRY_RUN_FLAG, ...SESSION_FLAGS],
  examples: ["menagerie move /config /config-old"],
  run: async (invocation) => (await transfers()).move(invocation),
});
