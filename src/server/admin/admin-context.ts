import type { Backups } from "../../admin/backups.ts";
import type { ClientServices } from "../clients/client-services.ts";
import type { DiskWatch } from "../disk/disk-watch.ts";
import type { FeedHub } from "../feed/feed-hub.ts";

/** What the AdminServer needs from the running server. */
export interface AdminContext extends ClientServices {
  readonly diskWatch: DiskWatch | undefined;
  readonly hub: FeedHub;
  readonly backups: Backups;
  readonly metricsPage: () => Promise<{ contentType: string; text: string }>;
}
