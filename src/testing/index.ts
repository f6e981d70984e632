/**
 * `menagerie/testing`: an in-process server or ensemble for testing programs that use ZooKeeper, and a proxy that
 * injects network faults. See docs/guides/testing.md.
 */
export type { Duration } from "./duration.ts";
export { type Direction, FaultProxy, type FaultProxyOptions, startFaultProxy } from "./fault-proxy.ts";
export { startTestEnsemble, TestEnsemble } from "./test-ensemble.ts";
export type { TestEnsembleOptions } from "./test-ensemble-options.ts";
export type { TestMember } from "./test-member.ts";
export { startTestServer, TestServer } from "./test-server.ts";
export type { TestServerOptions } from "./test-server-options.ts";
