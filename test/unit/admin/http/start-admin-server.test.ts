import { Server } from "node:net";
import { expect, test, vi } from "vitest";
import { startAdminServer } from "../../../../src/admin/http/start-admin-server.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { FakeAdminView, unusedServices } from "../../../support/admin/fake-admin-view.ts";

test.each([
  ["EACCES", "needs privileges"],
  ["EADDRNOTAVAIL", "not an address of this machine"],
  ["ENOTFOUND", "not an address of this machine"],
  ["EMFILE", "listen failed"],
])("a start that fails with %s says %j", async (code, text) => {
  using _listen = vi.spyOn(Server.prototype, "listen").mockImplementation(() => {
    throw Object.assign(new Error("listen failed"), { code });
  });
  await expect(
    startAdminServer({
      ...unusedServices,
      view: new FakeAdminView(),
      log: SILENT_LOG,
      trustsForwardedFor: false,
      nextTurn: async () => {},
      address: "127.0.0.1",
      port: 0,
      commandUrl: "/commands",
      idleTimeoutMs: 1000,
    }),
  ).rejects.toMatchObject({ name: "AdminServerError", code, message: expect.stringContaining(text) });
});
