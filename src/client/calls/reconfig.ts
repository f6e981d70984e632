import { OpCode } from "../../protocol/opcode.ts";
import { CONFIG_PATH } from "../../protocol/path.ts";
import type { ValueOf } from "../../protocol/record.ts";
import type { ReconfigRequest } from "../../protocol/records/proto.ts";
import type { CallDispatcher } from "../call-dispatcher.ts";
import { RECONFIG, type ReconfigOptions, WATCHABLE, type WatchableOptions } from "../call-options.ts";
import { type EnsembleConfig, parseEnsembleConfig } from "../ensemble-config.ts";
import { MisuseError } from "../errors.ts";
import { Call } from "../machine/call.ts";
import type { Watcher } from "../machine/watch-registry.ts";
import type { GetResult } from "../types.ts";

const ANY_CONFIG = -1;

export async function getConfig(
  dispatcher: CallDispatcher,
  options?: WatchableOptions,
): Promise<EnsembleConfig> {
  const provided = WATCHABLE.validate(options, "config");
  const call = new Call(OpCode.getData, CONFIG_PATH);
  call.method = "config";
  if (provided.watch !== undefined) {
    call.watch(provided.watch as Watcher, "data");
  }
  return configOf(await dispatcher.submit<GetResult>(call, provided));
}

export async function reconfig(
  dispatcher: CallDispatcher,
  options: ReconfigOptions,
): Promise<EnsembleConfig> {
  const provided = RECONFIG.validate(options, "reconfig");
  const extra = reconfigRequest(provided);
  return configOf(await dispatcher.submit<GetResult>(new Call(OpCode.reconfig, null, { extra }), provided));
}

function configOf({ data, stat }: GetResult): EnsembleConfig {
  return parseEnsembleConfig(new TextDecoder().decode(data ?? new Uint8Array(0)), stat);
}

/**
 * Builds the wire request for a reconfig.
 * @throws MisuseError if `members` is combined with `joining` or `leaving`, or if all three are empty
 */
function reconfigRequest(options: ReconfigOptions): ValueOf<typeof ReconfigRequest> {
  const { joining = "", leaving = "", members = "" } = options;
  const isChange = joining.length + leaving.length > 0;
  if (members.length > 0 && isChange)
    throw new MisuseError("reconfig: members is the whole new list: give it without joining and leaving");
  if (members.length === 0 && !isChange)
    throw new MisuseError("reconfig: options must say who is joining or leaving, or all members");
  return {
    joiningServers: commas(options.joining),
    leavingServers: commas(options.leaving),
    newMembers: commas(options.members),
    curConfigId: options.fromConfig ?? ANY_CONFIG,
  };
}

function commas(value: string | readonly string[] | undefined): string | null {
  if (value === undefined) return null;
  return typeof value === "string" ? value : value.join(",");
}
