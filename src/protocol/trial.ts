// A trial is a multi that asks whether its writes would succeed. It ends with two checks that contradict each other,
// so every server rolls it back. Menagerie recognizes the checks, and replies without a txn.

/** The versions of the two checks. They are negative, so that no ordinary multi has them. */
export const TRIAL_VERSIONS = [-0x7472_6961, -0x7472_6962] as const;

/** The operations that end a trial. */
export const TRIAL_END: readonly {
  readonly type: "check";
  readonly path: string;
  readonly version: number;
}[] = TRIAL_VERSIONS.map((version) => ({ type: "check", path: "/", version }));
