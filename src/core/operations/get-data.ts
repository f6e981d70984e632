import { ErrorCode } from "../../protocol/error-code.ts";
import { writeListedStat } from "../access/rules/unlisted.ts";
import { Perms } from "../auth/perms.ts";
import { serveScan } from "./bulk/children-scan.ts";
import { serveKeeperDiscovery, serveOffer, serveReport } from "./bulk/discovery.ts";
import { readOperation } from "./define.ts";

/** Replies with a znode's data and Stat. The watch is set only if the znode exists and the client may read it. */
export const getData = readOperation("getData", (context, reader) => {
  const path = reader.readString();
  const watch = reader.readBoolean();
  if (path === null) return ErrorCode.MARSHALLINGERROR;
  if (context.options.hasKeeperDiscovery && serveKeeperDiscovery(context, path)) return ErrorCode.OK;
  if (!context.mayRead(path)) return ErrorCode.NOAUTH;
  const { tree, body } = context;
  const node = tree.lookup(path);
  if (node < 0)
    return serveOffer(context, path) || serveScan(context, path) ? ErrorCode.OK : serveReport(context, path);
  if (!context.allows(node, Perms.READ)) return ErrorCode.NOAUTH;
  tree.writeData(node, body);
  writeListedStat(tree, node, path, body);
  if (watch) context.watches.addDataWatch(context.connection, path);
  context.countRead(path, tree.dataLength(node));
  return ErrorCode.OK;
});
