import type { Quota, Responses } from "../../../src/dashboard/shared/api.ts";

/** What each dialog about a znode is given. */
export interface ZnodeDialogProps {
  readonly path: string;
  /** The znode when the dialog was opened. It does not follow later changes, so that the version check notices them. */
  readonly znode: Responses["znode"];
  readonly quota: Quota | null | undefined;
  onClose(): void;
}
