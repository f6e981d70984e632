import { clickHouseReplicas } from "./clickhouse-replicas.ts";
import { curatorServices } from "./curator-services.ts";
import { election } from "./election.ts";
import { hbase } from "./hbase.ts";
import { hbaseValue } from "./hbase-value.ts";
import { kafkaBrokers } from "./kafka-brokers.ts";
import { kafkaTopics } from "./kafka-topics.ts";
import { lock } from "./lock.ts";
import { partitions, partitionWorkers } from "./partitions.ts";
import { deadLetters, queue } from "./queue.ts";
import { scheduledJobs } from "./scheduled-jobs.ts";
import { solrCollections } from "./solr-collections.ts";
import type { ZnodeViewer } from "./viewer.ts";

/** All viewers. A znode shows each one that matches it. */
export const VIEWERS: readonly ZnodeViewer[] = [
  lock,
  election,
  queue,
  deadLetters,
  partitionWorkers,
  partitions,
  scheduledJobs,
  kafkaBrokers,
  kafkaTopics,
  solrCollections,
  hbase,
  hbaseValue,
  clickHouseReplicas,
  curatorServices,
];
