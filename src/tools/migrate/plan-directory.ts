import { Buffer } from "node:buffer";
import { join } from "node:path";
import { decodeText } from "../../base/decode-text.ts";
import type { DiskError, DiskLock } from "../../base/ports.ts";
import { BadInputError } from "../../monitor/health/check.ts";
import { writeAtomically } from "../../storage/directory/atomic-file.ts";
import { createNodeDisk } from "../../storage/node-disk.ts";
import { COMMAND_FLAGS, type CommandName, type OpenStep, type Plan } from "./plan.ts";

const PLAN = "plan.json";
const STEP = "step.json";

/** The directory of one migration: its plan, its open step, and the lock that allows only one run at a time. */
export class PlanDirectory {
  readonly #disk = createNodeDisk();
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  /** @throws BadInputError if there is a plan already, because its commands may have been edited */
  async create(plan: Plan): Promise<void> {
    const path = join(this.#path, PLAN);
    if ((await this.#disk.size(path)) !== undefined)
      throw new BadInputError(`${path} exists already. Remove it, or name another directory with --out.`);
    await this.#disk.makeDirectory(this.#path);
    await this.#write(PLAN, plan);
  }

  /** @throws BadInputError if the plan is missing or malformed */
  async readPlan(): Promise<Plan> {
    const plan = (await this.#read(PLAN)) as Plan | null;
    const problem = plan === null ? "there is no such file" : shapeProblem(plan);
    if (problem === undefined) return plan!;
    throw new BadInputError(
      `${join(this.#path, PLAN)}: ${problem}. menagerie migrate plan --out writes a plan.`,
    );
  }

  async readStep(): Promise<OpenStep | null> {
    const step = (await this.#read(STEP)) as OpenStep | null;
    if (
      step === null ||
      (Number.isInteger(step.id) &&
        Array.isArray(step.rejected ?? []) &&
        (step.settings === undefined || step.settings?.values instanceof Object) &&
        ["Apache", "Menagerie"].includes(step.program))
    )
      return step;
    throw new BadInputError(
      `${join(this.#path, STEP)} is not a step. Make sure that all servers run, and delete it.`,
    );
  }

  /** The step is on the disk when this resolves. */
  writeStep(step: OpenStep | null): Promise<void> {
    return this.#write(STEP, step);
  }

  /** @throws BadInputError if another run is active. The lock of a run that was killed does not count. */
  lock(): Promise<DiskLock> {
    return this.#disk.lock(this.#path).catch((error: DiskError) => {
      if (error.code !== "EBUSY") throw error;
      throw new BadInputError(`Another run is using this plan. Wait for it to end. (${error.message})`);
    });
  }

  async #read(name: string): Promise<unknown> {
    const path = join(this.#path, name);
    if ((await this.#disk.size(path)) === undefined) return null;
    const text = decodeText(await this.#disk.readFile(path));
    try {
      return JSON.parse(text);
    } catch (error) {
      throw new BadInputError(`${path} is not valid JSON: ${(error as Error).message}. Correct the file.`);
    }
  }

  #write(name: string, value: unknown): Promise<void> {
    return writeAtomically(this.#disk, this.#path, name, Buffer.from(`${JSON.stringify(value, null, 2)}\n`));
  }
}

function shapeProblem({
  format,
  membership,
  servers,
  accepted = [],
  admin = "",
  clientConfiguration = "",
}: Plan): string | undefined {
  if (format !== 1) return "this release reads only plans of format 1";
  for (const [key, value] of Object.entries({ membership, admin, clientConfiguration }))
    if (typeof value !== "string") return `${key} must be a string`;
  if (!Array.isArray(accepted)) return "accepted must be a list of keys";
  if (!Array.isArray(servers) || servers.length === 0) return "servers must be a list of the members";
  for (const [at, server] of servers.entries()) {
    if (!Number.isInteger(server?.id) || typeof server.address !== "string")
      return `servers[${at}] needs an id and an address`;
    for (const name of Object.keys(COMMAND_FLAGS) as CommandName[])
      if (typeof server.commands?.[name] !== "string")
        return `servers[${at}].commands.${name} must be a string`;
  }
  return undefined;
}
