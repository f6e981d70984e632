import { expect, test } from "vitest";
import { hbaseFields } from "../../../src/monitor/applications/hbase-values.ts";
import { nameFromEphemerals } from "../../../src/monitor/applications/session-names.ts";

test.each([
  [["/kafka/controller", "/kafka/brokers/ids/2"], "Kafka broker 2"],
  [["/live_nodes/solr-1:8983_solr"], "Solr node solr-1:8983"],
  [["/hbase/master"], "HBase master"],
  [["/hbase/rs/hb-2,16020,17"], "HBase region server hb-2:16020"],
  [["/clickhouse/t/replicas/ch-1/is_active"], "ClickHouse replica ch-1"],
  [["/dubbo/Pay/providers/dubbo%3A%2F%2F10.0.0.7%3A20880%2FPay"], "Dubbo provider 10.0.0.7:20880"],
  [["/master", "/locks/a/lock-0000000001"], undefined],
])("the ephemerals %j name their session %s", (paths, name) => {
  expect(nameFromEphemerals(paths)?.name).toBe(name);
});

const META = "\xff\0\0\0\x02idPBUF\n\x0b\n\x04hb-1\x10\x94\x7d\x18\x01\x10\x00\x18\x03\x20\x07";
const decode = (text: string) => hbaseFields("/hbase/meta-region-server", Buffer.from(text, "latin1"));

test("an HBase value is decoded with the field names for its path, and unknown fields go by number", () => {
  expect(decode(META)?.map((field) => field.join("="))).toEqual([
    "server host=hb-1",
    "server port=16020",
    "server start code=1",
    "RPC version=0",
    "state=OPEN",
    "field 4=7",
  ]);
});

test.each([META.slice(0, 16), "\xff\xff\xff\xff\xffPBUF", "PBUF\x0f", `PBUF${"\x80".repeat(20)}`, "text"])(
  "malformed data is not decoded as an HBase value: %j",
  (text) => expect(decode(text)).toBeUndefined(),
);
