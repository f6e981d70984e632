import type { LinkFaults, LongLinks } from "../../faults/long-links.ts";

/** Where the servers of a drill are. Each region is a letter. */
export interface Layout {
  /** The region of server 1, 2, 3 …, including those that the drill adds later. */
  readonly servers: string;
  /** The round trip between each two regions, as in `{ ab: 30 }`. There is none within a region. */
  readonly roundTripsMs: Readonly<Record<string, number>>;
}

/** Two main regions, and a distant one for the member that breaks their tie. */
export const THREE_REGIONS = { ab: 30, ac: 70, bc: 150 } as const;

export function regionOf({ servers }: Layout, id: number): string {
  const region = servers[id - 1];
  if (region === undefined) throw new Error(`the layout "${servers}" has no region for server ${id}`);
  return region;
}

export function roundTripMs({ roundTripsMs }: Layout, one: string, other: string): number {
  const ms = one === other ? 0 : (roundTripsMs[one + other] ?? roundTripsMs[other + one]);
  if (ms === undefined) throw new Error(`the layout has no round trip between ${one} and ${other}`);
  return ms;
}

/** The links between the machines of a layout. The operator and the load are next to every machine. */
export class Regions {
  readonly layout: Layout;
  readonly links: LongLinks;
  readonly #machines = new Map<number, string>();
  #faults: LinkFaults = {};

  constructor(layout: Layout, links: LongLinks) {
    this.layout = layout;
    this.links = links;
  }

  place(machine: number, region: string): void {
    this.#machines.set(machine, region);
    this.impair(this.#faults);
  }

  /** Replaces the faults of all links between regions. */
  impair(faults: LinkFaults): void {
    this.#faults = faults;
    for (const [from, one] of this.#machines)
      for (const [to, other] of this.#machines)
        if (one !== other) this.links.set(from, to, roundTripMs(this.layout, one, other) / 2, faults);
  }
}
