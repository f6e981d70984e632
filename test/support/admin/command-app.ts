import { createAdminApp } from "../../../src/admin/http/admin-app.ts";
import { type FakeAdminView, FakeLog, nextTurn, unusedServices } from "./fake-admin-view.ts";

/** The real routes of the admin commands, without a socket. */
export function commandApp(view: FakeAdminView, log = new FakeLog()) {
  return createAdminApp({
    ...unusedServices,
    backups: { ...unusedServices.backups, rejection: () => undefined },
    view,
    log,
    commandUrl: "/commands",
    idleTimeoutMs: 30_000,
    trustsForwardedFor: false,
    nextTurn,
  });
}

/** The response of a successful command, in Apache's layout. */
export function successText(fields: string, command: string): string {
  return `{\n${fields === "" ? "" : `  ${fields}\n`}  "command" : "${command}",\n  "error" : null\n}`;
}
