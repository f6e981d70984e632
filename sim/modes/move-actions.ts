import { createPrng } from "../../src/base/prng.ts";
import type { Client } from "../../src/client/client.ts";
import { op } from "../../src/client/operations.ts";
import type { Watch } from "../../src/client/watch.ts";
import { MOVE_ROOT } from "../checkers/clients/transparency.ts";
import type { PipelinedResult } from "../observe/observation.ts";
import type { WorkloadAction, WorkloadClient } from "../run/ensemble-workload.ts";
import type { World } from "../world.ts";

const PATHS = [`${MOVE_ROOT}/a`, `${MOVE_ROOT}/b`];
const PIPELINE_MAX = 12;

type Step = (client: Client, path: string, data: string) => Promise<PipelinedResult | undefined>;

const set: Step = async (client, path, data) => ({ path, isWrite: true, stat: await client.set(path, data) });
const get: Step = async (client, path) => {
  const { data, stat } = await client.get(path);
  return { path, isWrite: false, stat, data: Buffer.from(data ?? []).toString() };
};

const STEPS: readonly Step[] = [
  set,
  set,
  get,
  get,
  async (client, path, data) => ({ path, isWrite: true, stat: (await client.create(path, { data })).stat }),
  async (client, path) => void (await client.delete(path)),
  async (client, path) => void (await client.sync(path)),
  async (client, path) => void (await client.getAcl(path)),
  async (client, path) => ({ path, isWrite: false, stat: await client.exists(path) }),
  async (client) => {
    const { children, stat } = await client.children(MOVE_ROOT);
    return { path: MOVE_ROOT, isWrite: false, stat, children: children.sort().join() };
  },
  async (client, path, data) => {
    const flicker = `${MOVE_ROOT}/flicker`;
    const results = await client.multi([
      op.create(flicker),
      op.delete(flicker),
      op.set(path, "between"),
      op.set(path, data),
    ]);
    return { path, isWrite: true, stat: results[3].stat };
  },
];

/**
 * Returns the actions of one client whose session moves. It pipelines reads between writes of znodes that all clients
 * change, watches them recursively, and relies on credentials that it has added once.
 */
export function moveActions(world: World): WorkloadAction[] {
  let isPrepared = false;
  let hasCredentials = false;
  let count = 0;
  const report = async (client: string, watch: Watch): Promise<void> => {
    for await (const event of watch)
      world.see({ kind: "streamed", client, event: event.type === "gap" ? undefined : event });
  };
  const prepare = async ({ client, name }: WorkloadClient): Promise<void> => {
    await client.ensurePath(MOVE_ROOT);
    if (!hasCredentials) await client.addAuth("digest", `${name}:s3cr3t`);
    hasCredentials = true;
    void report(name, await client.watch(MOVE_ROOT, { mode: "persistent-recursive" }));
    isPrepared = true;
  };
  const pipeline: WorkloadAction = async (self) => {
    if (!isPrepared) return prepare(self);
    const { client, name } = self;
    const rng = createPrng(++count * 64 + name.charCodeAt(1));
    const settled = await Promise.allSettled(
      Array.from({ length: 2 + rng.below(PIPELINE_MAX) }, (_, at) =>
        STEPS[rng.below(STEPS.length)]!(client, PATHS[rng.below(PATHS.length)]!, `${name}.${count}.${at}`),
      ),
    );
    const results = settled.flatMap((each) => (each.status === "fulfilled" ? (each.value ?? []) : []));
    world.see({ kind: "pipelined", client: name, results });
  };
  const identify: WorkloadAction = async ({ client, name }) => {
    if (isPrepared && !(await client.whoAmI()).some(({ user }) => user === name))
      world.fail("credentials", `${name} has lost the identity that it has added`);
  };
  return [identify, ...Array<WorkloadAction>(10).fill(pipeline)];
}
