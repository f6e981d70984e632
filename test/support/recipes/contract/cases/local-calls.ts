/** The functions and methods that never wait for a server. The fault `close` tests those that close a recipe. */
export const LOCAL_CALLS = {
  TreeCache: ["get", "children", "nodes", "on", "close"],
  ChildrenCache: ["get", "names", "nodes", "values", "on", "close"],
  NodeCache: ["on", "close"],
  LiveConfig: ["on", "close"],
  SharedValue: ["close"],
  GroupMember: ["members", "on"],
  LeaderLatch: ["on"],
  SetPartitioner: ["on"],
  QueueWorker: ["on"],
  Hold: ["reenter"],
  jsonCodec: [],
  bigintJsonCodec: [],
  partition: [],
  formatInstance: [],
  parseInstance: [],
};
