import { isUpForSpring } from "../../src/recipes/discovery/spring-status.ts";
import { plural } from "../values/format.ts";
import { first, type ViewerZnode, type ZnodeViewer } from "./viewer.ts";

const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;
const isInstance = ({ json }: ViewerZnode): boolean => "serviceType" in json && "registrationTimeUTC" in json;

/** Curator's service discovery, which Spring Cloud also uses, stores each instance as JSON at `BASE/SERVICE/ID`. */
export const curatorServices: ZnodeViewer = {
  title: "Service instances",
  matches: ({ path, children }) =>
    UUID.test(children[0] ?? "") || /\/(services?|discovery)\/[^/]+$/.test(path),
  async load({ path, children }, reader) {
    // Many programs name znodes by UUID, so one child is checked before the others are read.
    const isService = (await reader.read(path, children.slice(0, 1))).some(isInstance);
    const instances = isService ? (await reader.read(path, first(children))).filter(isInstance) : [];
    return {
      summary: plural(children.length, "instance"),
      columns: ["Address", "State", "Client", "Registered"],
      total: children.length,
      rows: instances.map(({ json, path, stat }) => [
        {
          text: [json.address ?? json.id, json.port ?? json.sslPort].filter((part) => part != null).join(":"),
          path,
        },
        json.enabled === false || !isUpForSpring(json.payload)
          ? { text: "Disabled", tone: "warn" }
          : { text: "Enabled", tone: "good" },
        { session: stat.owner },
        { since: stat.ctime },
      ]),
    };
  },
};
