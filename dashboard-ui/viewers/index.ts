import { clickHouseReplicas } from "./clickhouse-replicas.ts";
import { election } from "./election.ts";
import { hbase } from "./hbase.ts";
import { hbaseValue } from "./hbase-value.ts";
import { kafkaBrokers } from "./kafka-brokers.ts";
import { kafkaTopics } from "./kafka-topics.ts";
import { lock } from "./lock.ts";
import { semaphore } from "./semaphore.ts";
import { solrCollections } from "./solr-collections.ts";
import type { ZnodeViewer } from "./viewer.ts";

/** A znode shows each viewer that matches it. The back end reads queues, groups, jobs and services instead. */
export const VIEWERS: readonly ZnodeViewer[] = [
  lock,
  semaphore,
  election,
  kafkaBrokers,
  kafkaTopics,
  solrCollections,
  hbase,
  hbaseValue,
  clickHouseReplicas,
];
