/** The change during which a fault hits. */
export const CHANGES = ["election", "sync", "transfer", "epoch"] as const;
/**
 * The state of one follower, which restarts as the change begins unless it is `equal`. With `one-holder` it lags, and
 * the old leader returns with an empty disk.
 */
export const STARTS = ["equal", "lagging", "emptied", "one-holder"] as const;
/**
 * `restart` and `empty` are followed by a start. The others last until the majority has served. With `block`, a firewall
 * drops new connections to the member's quorum port.
 */
export const FAULTS = ["kill", "freeze", "restart", "empty", "cut", "block"] as const;
/** When members return after the fault: before a winner's deadline, or while it abstains. */
export const RETURNS = ["early", "late"] as const;
const SIZES = ["3", "5+1"] as const;

/** A change without a fault. Its name is such as `3/election/lagging`. */
export interface Scene {
  /** The voters, and after a plus sign the observers. */
  readonly size: (typeof SIZES)[number];
  readonly change: (typeof CHANGES)[number];
  readonly start: (typeof STARTS)[number];
}

/** Its name is such as `3/election/lagging/restart/2/late/17`. */
export interface StepCase extends Scene {
  readonly fault: (typeof FAULTS)[number];
  readonly victim: number;
  readonly returns: (typeof RETURNS)[number];
  /** The fault follows this step, counted from 1. */
  readonly step: number;
}

export const SCENES: readonly Scene[] = SIZES.flatMap((size) =>
  CHANGES.flatMap((change) =>
    STARTS.filter((start) => start !== "one-holder" || change === "election").map((start) => ({
      size,
      change,
      start,
    })),
  ),
);

export function sizeOf({ size }: Scene): { voters: number; observers: number } {
  const [voters, observers = 0] = size.split("+").map(Number);
  return { voters: voters!, observers };
}

export function sceneName({ size, change, start }: Scene): string {
  return `${size}/${change}/${start}`;
}

/** The name of a case without its step. */
export function faultName(each: StepCase): string {
  return `${sceneName(each)}/${each.fault}/${each.victim}/${each.returns}`;
}

export function caseName(each: StepCase): string {
  return `${faultName(each)}/${each.step}`;
}

/** Every fault of every member after each of `steps` steps. */
export function casesOf(scene: Scene, steps: number): StepCase[] {
  const { voters, observers } = sizeOf(scene);
  const upTo = (last: number): number[] => Array.from({ length: last }, (_, at) => at + 1);
  return FAULTS.flatMap((fault) => {
    const hasReturn = scene.change === "election" || fault === "restart" || fault === "empty";
    return upTo(voters + observers).flatMap((victim) =>
      RETURNS.slice(0, hasReturn ? undefined : 1).flatMap((returns) =>
        upTo(steps).map((step) => ({ ...scene, fault, victim, returns, step })),
      ),
    );
  });
}

/** @throws Error if there is no such case */
export function caseNamed(name: string): StepCase {
  const scene = SCENES.find((each) => name.startsWith(`${sceneName(each)}/`));
  const step = Math.min(Number(name.split("/").at(-1)), 1000);
  const found = scene && casesOf(scene, step || 0).find((each) => caseName(each) === name);
  if (found === undefined)
    throw new Error(`no case is called ${name}; one is 3/election/lagging/kill/2/late/7`);
  return found;
}
