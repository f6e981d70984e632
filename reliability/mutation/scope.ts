// Which code is mutated, and which tests run against the mutants.
import { readdirSync, readFileSync } from "node:fs";
import { findMutants, type Mutant } from "./mutants.ts";
import { DURABILITY_OPERATORS, type OperatorSet, SLIP_OPERATORS } from "./operators.ts";

/** A part of the production code. */
export interface Area {
  /** Its files, with the operators that apply to them. */
  readonly sources: readonly (readonly [RegExp, OperatorSet])[];
  /** Its test files in groups, from near to far. Only the survivors of a group run against the next. CI runs all. */
  readonly tests: readonly RegExp[];
  /** The share of the mutants that the tests must kill. */
  readonly scoreMin: number;
}

function feature(sources: RegExp, ...tests: RegExp[]): Area {
  return { sources: [[sources, SLIP_OPERATORS]], tests, scoreMin: 0.9 };
}

const FRONT_END_TESTS = [
  /^test\/(scenario\/cli\/(messages|data-commands|guarantees-of-time|migrate)|unit\/cli\/commands\/history\/commands)/,
  /^test\/(scenario\/(cli\/guarantees|data\/export-import|security\/rules)|unit\/history\/.*(operations|undo))/,
];

export const AREAS = {
  hold: feature(
    /^src\/core\/(zab\/client-hold|pipeline\/hold\/)/,
    /^test\/unit\/core\/.*(client-hold|held-clients|resubmit)/,
    /^test\/unit\/core\/zab\/(?!client-hold|held-clients).*(transfer|lease|detection|silent|slow-changes)/,
  ),
  fairness: feature(
    /^src\/core\/pipeline\/fairness\//,
    /^test\/unit\/core\/pipeline\/fairness\//,
    /^test\/unit\/core\/access\/rule/,
  ),
  memory: feature(/^src\/core\/memory\//, /^test\/unit\/(core\/memory\/|server\/memory)/),
  membership: feature(/^src\/core\/members\//, /^test\/unit\/core\/members\//),
  actions: feature(/^src\/actions\//, /^test\/unit\/actions\//, ...FRONT_END_TESTS),
  // What runs inside a command of `menagerie`. A mutant cannot be switched on in a child process, such as a server.
  cli: feature(
    /^src\/cli\/(frame|views|session\/with-session|commands\/(znodes|history|member|backup))\b/,
    /^test\/unit\/(cli\/(?!commands\/(init\/|history\/commands))|actions\/undo\/undo-checks)/,
    ...FRONT_END_TESTS,
    /^test\/(scenario\/backup\/commands|unit\/backup\/.*(damaged-source|s3-store))/,
    /^test\/scenario\/cli\/flags/,
  ),
  init: feature(
    /^src\/cli\/commands\/init\//,
    /^test\/unit\/cli\/commands\/init\//,
    /^test\/scenario\/ensemble\/init/,
  ),
  proxy: feature(/^src\/proxy\//, /^test\/(unit|scenario)\/proxy\//),
  move: feature(
    /^src\/client\/move\//,
    /^test\/(unit\/(client|testing)\/.*(mov(e|ing)|hedged|rotation)|simulation\/move-)/,
    /^test\/scenario\/(proxy\/|ensemble\/session-move)/,
  ),
  storage: feature(
    /^src\/storage\//,
    /^test\/(unit\/storage\/|golden\/storage)/,
    /^test\/(fault\/.*(cuts|errors)|property\/storage|simulation\/(repair|damage|doubtful))/,
  ),
  all: feature(/^src\//, /^test\/unit\//, /^test\/(golden|property|fault)\//, /^test\/scenario\//),
  durability: {
    sources: [
      [
        /^src\/(core\/|storage\/|server\/(ensemble\/|replica|disk\/(log-worker|snapshot-(worker|interval))))/,
        DURABILITY_OPERATORS,
      ],
      [/^src\/backup\//, { "sync left out": DURABILITY_OPERATORS["sync left out"] }],
    ],
    tests: [
      /^test\/(unit\/(core|storage|server|metrics)\/|fault\/.*(cuts|errors)|golden\/(?!shell|quorum-stream))/,
      /^test\/scenario\/(ensemble\/(election|foreign-peers)|data\/(change-feed|feed-of)|client\/suite|security\/quorum-security|admin\/(ensemble|backup))/,
      /^test\/(property\/(?!client|config|protocol)|unit\/(history|backup|config|tools)\/|simulation\/(repair|damage|disk|doubtful))/,
    ],
    scoreMin: 0.95,
  },
} satisfies Record<string, Area>;

export type AreaName = keyof typeof AREAS;

/** These areas overlap the others, so each needs a run of its own. */
export const OVERLAPPING_AREAS: readonly string[] = ["all", "durability"];

/** The areas of the fixed sample. */
export const FEATURE_AREAS = Object.keys(AREAS).filter(
  (name) => !OVERLAPPING_AREAS.includes(name),
) as AreaName[];

/** The sorted paths of the files below `directory` whose names have this suffix. */
export function filesUnder(directory: string, ending: string): string[] {
  const names = readdirSync(directory, { recursive: true, encoding: "utf8" });
  return names
    .filter((name) => name.endsWith(ending))
    .map((name) => `${directory}/${name}`)
    .sort();
}

/** Every mutant of an area. */
export function possibleMutants({ sources }: Area): Mutant[] {
  const files = filesUnder("src", ".ts");
  return sources.flatMap(([pattern, operators]) =>
    files
      .filter((file) => pattern.test(file))
      .flatMap((file) => findMutants(file, readFileSync(file, "utf8"), operators)),
  );
}
