import { existsSync, mkdtempSync, renameSync } from "node:fs";
import { dirname, join } from "node:path";
import { connectTo } from "../load/write-load.ts";
import { isRelease } from "../products.ts";
import { copyFiles } from "./drill-server.ts";
import { awaitService } from "./service.ts";
import type { Site } from "./site.ts";

const DEADLINE_MS = 120_000;
/** The machines of other ensembles are numbered from here, above those of any drill. */
const FIRST_MACHINE = 100;

/**
 * The `version-2` of a member of another ensemble, which wrote in each of its epochs. All runs of a product share it.
 *
 * @param isYounger creates that ensemble for this run alone, because a shared one may be older than the run's own
 */
export async function foreignFiles(site: Site, elections: number, isYounger = false): Promise<string> {
  const { subject, cache } = site.settings;
  // The files of a release never change, so later commands can use them too.
  const shared = isRelease(subject) ? dirname(cache) : cache;
  const directory = isYounger ? site.settings.directory : shared;
  const files = join(directory, `foreign-${isRelease(subject) ? subject : "checkout"}-${elections}`);
  if (existsSync(files)) return files;

  const first = FIRST_MACHINE + site.members.length;
  const servers = [await site.add(first, 1), await site.add(first + 1, 2)];
  for (const server of servers) {
    server.isMember = false;
    server.product = site.product("subject");
    server.listServers(servers.map((each) => each.fullLine()));
  }
  for (let election = 1; election <= elections; election++) {
    for (const server of servers) server.launch();
    if (!(await awaitService(servers, servers, DEADLINE_MS)))
      throw new Error("the other ensemble does not serve");
    const client = await connectTo(servers[0]!, DEADLINE_MS);
    for (let write = 0; write < 5; write++) await client.create(`/foreign-${election}-${write}`);
    await client.close();
    await servers[1]!.stop();
  }
  await servers[0]!.stop();
  const partial = mkdtempSync(`${files}-`);
  copyFiles(servers[0]!.files, partial);
  try {
    renameSync(partial, files);
  } catch (error) {
    // Another run may have been faster.
    if (!existsSync(files)) throw error;
  }
  return files;
}
