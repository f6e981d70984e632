import type { ServerDetails } from "../doctor/live/read-server.ts";
import { type Setup, setupOf } from "./setup.ts";

/** The set-up that a running server reports. The files that it names are on its machine, so they are not opened. */
export function serverSetup({ settings, jvmProperties }: ServerDetails): Setup {
  return setupOf(
    settings,
    [...jvmProperties].map(([name, value]) => `-D${name}=${value}`),
  );
}
