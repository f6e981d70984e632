import { until } from "../../../test/support/until.ts";
import { DEADLINE_MS } from "../installation.ts";
import { type FeatureCheck, repeat, type Site } from "./feature-check.ts";

const PATH = "/load";
const WRITES_PER_BATCH = 30;
const PAUSE_MS = 100;
const VALUE = "v".repeat(100);

/** Up to 300 small writes a second, none of which may be lost or invented. */
export class SteadyLoad implements FeatureCheck {
  readonly #site: Site;
  #sent = 0;
  #acknowledged = 0;

  private constructor(site: Site) {
    this.#site = site;
  }

  static async start(site: Site): Promise<SteadyLoad> {
    const load = new SteadyLoad(site);
    await site.apps[0].create(PATH);
    const batch = () => Promise.allSettled(Array.from({ length: WRITES_PER_BATCH }, () => load.#write()));
    repeat(site.signal, PAUSE_MS, batch);
    return load;
  }

  /** Resolves once this many further writes have been acknowledged. */
  async writes(count: number): Promise<void> {
    const goal = this.#acknowledged + count;
    await until(`${count} more writes are acknowledged`, () => this.#acknowledged >= goal, DEADLINE_MS);
  }

  async after(): Promise<string[]> {
    const { admin } = this.#site;
    const least = this.#acknowledged;
    await admin.sync();
    const { version } = (await admin.get(PATH)).stat;
    if (version >= least && version <= this.#sent) return [];
    return [`${version} writes were applied, of ${least} acknowledged and ${this.#sent} sent`];
  }

  async #write(): Promise<void> {
    this.#sent++;
    await this.#site.apps[0].set(PATH, VALUE);
    this.#acknowledged++;
  }
}
