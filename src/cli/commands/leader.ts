import { callAdmin } from "../frame/admin-call.ts";
import { CliError, CliExit } from "../frame/cli-error.ts";
import type { Invocation } from "../frame/definition.ts";
import type { AdminFlags } from "../frame/flags.ts";
import { printResult } from "../print/output.ts";

/** The fields that are read in the response of `transfer_leadership`. */
interface TransferResponse {
  readonly outcome?: string;
  readonly leader_id?: number | null;
  readonly message?: string;
}

/** `menagerie leader transfer [ID]`. @throws CliError */
export async function transferLeadership(invocation: Invocation<AdminFlags>): Promise<number> {
  const [id] = invocation.args;
  if (id !== undefined && !/^\d{1,15}$/.test(id))
    throw new CliError(`The id must be a server id such as 2, not "${id}"`);
  const successor = id === undefined ? undefined : Number(id);
  const response = await callAdmin<TransferResponse>(invocation, {
    command: "transfer_leadership",
    body: { server_id: successor },
    subject: "The transfer",
    onApache: "Apache ZooKeeper cannot hand over. Restart its leader instead.",
    onUnknown: "Check which server leads now.",
  });
  const { outcome, leader_id: leader, message } = response;
  printResult(invocation, { outcome, leader, message }, [`Done: ${message}.`]);
  if (successor === undefined || leader === successor) return CliExit.ok;
  throw new CliError(`Server ${leader} leads instead of server ${successor}.`, CliExit.failed, "OTHERLEADER");
}
