import type { PrepareJob } from "./jobs.ts";
import { SetupClient } from "./setup-client.ts";
import { createTemplate, setTemplate, taggedData } from "./templates.ts";

/** The znodes that throughput jobs read and write: `/bench/d0` …, each with data that begins with its number. */
export const DATA_NODES = 1000;
export const DATA_BYTES = 1024;
const BENCH_ROOT = "/bench";
export const CHURN_ROOT = "/bench/churn";
export const WATCHED_PATH = "/bench/watched";

export const dataPath = (index: number): string => `${BENCH_ROOT}/d${index}`;

async function createTree(client: SetupClient): Promise<void> {
  const wanted: [string, Buffer][] = [
    [BENCH_ROOT, Buffer.alloc(0)],
    [CHURN_ROOT, Buffer.alloc(0)],
    [WATCHED_PATH, Buffer.alloc(8)],
  ];
  for (let i = 0; i < DATA_NODES; i++) wanted.push([dataPath(i), taggedData(i, DATA_BYTES)]);
  await Promise.all(
    wanted.map(([path, data]) => client.demand(createTemplate(path, data).frame, `create ${path}`)),
  );
}

/** Creates the znodes if they are missing, and sets their data, whose size an earlier workload may have changed. */
export async function prepareTree({ port, passes = 1 }: PrepareJob): Promise<void> {
  const client = await SetupClient.connect(port);
  if ((await client.exists(BENCH_ROOT)) === undefined) await createTree(client);
  const sets = Array.from({ length: DATA_NODES }, (_, i) => setTemplate(dataPath(i), i, DATA_BYTES));
  for (let pass = 0; pass < passes; pass++)
    await Promise.all(sets.map(({ frame }) => client.demand(frame, "setData")));
  await client.close();
}

/** The sum of all data znodes' versions, which is the number of setData calls applied to them. */
export async function sumOfVersions(port: number): Promise<number> {
  const client = await SetupClient.connect(port);
  await client.sync();
  const nodes = await Promise.all(Array.from({ length: DATA_NODES }, (_, i) => client.exists(dataPath(i))));
  await client.close();
  return nodes.reduce((sum, stat) => sum + stat!.version, 0);
}

/** How many children were created and deleted under the churn znode, and how many remain. */
export async function churn(port: number): Promise<{ changes: number; left: number }> {
  const client = await SetupClient.connect(port);
  await client.sync();
  const { stat } = await client.getData(CHURN_ROOT);
  await client.close();
  return { changes: stat.cversion, left: stat.numChildren };
}
