import { expect, test } from "vitest";
import { dashboardLinkOf } from "../../../../dashboard-ui/values/dashboard-link.ts";

test.each([
  ["http://zk1:8080/", "http://zk2:8080/", true],
  ["https://zk1:8443/", "https://zk2:8443/", true],
  ["http://localhost:8080/", "http://127.0.0.1:8081/", true],
  ["https://proxy/zookeeper/", "http://zk2:8080/", false],
  ["http://zk1:8080/", "http://127.0.0.1:8081/", false],
  ["http://zk1:8080/", "http://[::1]:8081/", false],
])("whether the page %s links to %s: %s", (page, dashboardUrl, isLinked) => {
  expect(dashboardLinkOf({ dashboardUrl }, new URL(page))).toBe(isLinked ? dashboardUrl : undefined);
});
