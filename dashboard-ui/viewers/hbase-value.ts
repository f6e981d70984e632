import { hbaseFields, isHbasePath } from "../../src/monitor/applications/hbase-values.ts";
import { nameOf, parentOf } from "../values/paths.ts";
import { first, type ZnodeViewer } from "./viewer.ts";

/** The fields of the protobuf message in one of HBase's znodes. */
export const hbaseValue: ZnodeViewer = {
  title: "HBase value",
  matches: ({ path }) => isHbasePath(path) || /^\/hbase[^/]*\/./.test(path),
  async load({ path }, reader) {
    const [znode] = await reader.read(parentOf(path)!, [nameOf(path)]);
    const fields = (znode && hbaseFields(path, znode.bytes)) ?? [];
    return {
      summary: "decoded from protobuf",
      columns: ["Field", "Value"],
      total: fields.length,
      rows: first(fields),
    };
  },
};
