// The parts of the Tree page that are loaded on demand, as one chunk.

import { AclDialog } from "../dialogs/acl.tsx";
import { CopyDialog, MoveDialog } from "../dialogs/copy.tsx";
import { CreateDialog } from "../dialogs/create.tsx";
import { DeleteDialog } from "../dialogs/delete.tsx";
import { EditDialog } from "../dialogs/edit.tsx";
import { ExportDialog } from "../dialogs/export.tsx";
import { ImportDialog } from "../dialogs/import.tsx";
import { QuotaDialog } from "../dialogs/quota.tsx";

export { RestoreDialog } from "../dialogs/restore.tsx";
export { HistoryView } from "./history-view.tsx";

/** The dialogs about a znode that exists. */
export const DIALOGS = {
  acl: AclDialog,
  copy: CopyDialog,
  move: MoveDialog,
  create: CreateDialog,
  delete: DeleteDialog,
  edit: EditDialog,
  export: ExportDialog,
  import: ImportDialog,
  quota: QuotaDialog,
};
