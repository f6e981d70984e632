import { localClient } from "../../client/local-client.ts";
import { Perms } from "../../core/auth/perms.ts";
import { OPEN_ACL_ID } from "../../core/tree/acl-cache.ts";
import { repeat } from "../repeat.ts";
import type { AdminContext } from "./admin-context.ts";
import { localSessions } from "./local-sessions.ts";

const POLL_MS = 50;
const RETRY_MS = 5_000;
const DEADLINE_MS = 10_000;

/**
 * `admin.initialAdministrator`: while nobody has ever set the ACL of `/`, the leader does what `menagerie init-admin`
 * does, with an ordinary write. Otherwise any client could make itself an administrator. Returns a function that stops
 * it.
 */
export function startInitialAdministrator(context: AdminContext, subject: string): () => void {
  const { ports, view, machine } = context;
  const acl = [
    { perms: Perms.ALL, id: { scheme: "x509", id: subject } },
    { perms: Perms.ALL & ~Perms.ADMIN, id: { scheme: "world", id: "anyone" } },
  ];
  let nextAttemptMs = 0;
  const attempt = async (): Promise<void> => {
    const client = localClient(localSessions(context).openOwn, {
      connectDeadlineMs: DEADLINE_MS,
      requestDeadlineMs: DEADLINE_MS,
    });
    await client.setAcl("/", acl, { aversion: 0 }).finally(() => client.close());
    ports.log.info({ subject }, "the initial administrator has been added to the ACL of /");
  };
  const stop = repeat(ports, POLL_MS, () => {
    if (!view.isServing()) return;
    const { tree } = machine().database;
    const root = tree.lookup("/");
    if (tree.aclId(root) !== OPEN_ACL_ID || tree.aversion(root) > 0) return stop();
    if (!["leader", "standalone"].includes(view.serverState()) || view.now().elapsedMs < nextAttemptMs)
      return;
    nextAttemptMs = Number.POSITIVE_INFINITY;
    attempt()
      .catch(({ message }: Error) => ports.log.warn({ subject }, `the ACL of / is still open: ${message}`))
      .finally(() => {
        nextAttemptMs = view.now().elapsedMs + RETRY_MS;
      });
  });
  return stop;
}
