import { type ChangeRecord, filesOf, saveChange } from "./change-record.ts";
import type { Deployment } from "./deployment.ts";
import { CONFIG_FILE, folderOf } from "./directory/ensemble-plan.ts";
import { describeChanges } from "./host-changes.ts";
import { latestChange } from "./host-state.ts";

/**
 * Records on every host what is about to be applied, so that any copy of the directory can finish it. The directory
 * comes last: a change that only the directory had recorded would later look as if another copy had undone it.
 */
export async function publishChange(deployment: Deployment, commit: string | undefined): Promise<void> {
  const { hosts, files, certificates, seen, plan, options } = deployment;
  const latest = latestChange([...hosts, { change: seen }]);
  const isUnchanged = describeChanges(latest?.files ?? {}, files.all, [CONFIG_FILE]).length === 0;
  const change: ChangeRecord = {
    timeMs: Math.max(Date.now(), (latest?.timeMs ?? 0) + 1),
    author: options.author,
    commit: commit ?? (isUnchanged ? latest?.commit : undefined),
    files: files.all,
    cas: Object.fromEntries(
      certificates.map((each) => [each.authority.source, each.record(hosts)]),
    ) as ChangeRecord["cas"],
  };
  for (const host of hosts)
    await deployment.sendChange(host, {
      ...change,
      files: filesOf(change.files, (owner) => owner === undefined || owner === folderOf(host)),
    });
  const isSent = (owner: string | undefined): boolean =>
    owner === undefined || hosts.some((host) => folderOf(host) === owner);
  const unsent = filesOf(seen?.files ?? {}, (owner) => !isSent(owner));
  saveChange(plan.directory, {
    ...change,
    files: { ...unsent, ...filesOf(change.files, isSent) },
    beforeMerge: files.superseded(CONFIG_FILE),
  });
  deployment.record({ isAdopted: true, changeMs: change.timeMs });
}
