import { plural } from "../values/format.ts";
import { first, type Reader, type ViewedZnode, type ZnodeViewer } from "./viewer.ts";

const PLACE = /\/brokers(\/ids)?$/;

/** Whether this is `/` or the chroot of a Kafka cluster. */
export function isKafkaRoot({ children }: ViewedZnode): boolean {
  return (
    children.includes("brokers") && (children.includes("controller_epoch") || children.includes("controller"))
  );
}

/** What the tables say during a migration, which every cluster passes on its way to Kafka 4. */
export const MIGRATION_NOTE = "Brokers in KRaft mode do not register here";

/** Whether a controller in KRaft mode maintains the znodes of the cluster at `root`. */
export async function isMigrating(root: string, reader: Reader): Promise<boolean> {
  const [controller] = await reader.read(root || "/", ["controller"]);
  return controller?.json.kraftControllerEpoch >= 0;
}

/** Kafka registers each running broker at `/brokers/ids/ID`, and its controller at `/controller`. */
export const kafkaBrokers: ZnodeViewer = {
  title: "Kafka brokers",
  matches: (place) => PLACE.test(place.path) || isKafkaRoot(place),
  async load({ path }, reader) {
    const root = path.replace(PLACE, "").replace(/\/$/, "");
    const ids = (await reader.children(`${root}/brokers/ids`)).toSorted((a, b) => Number(a) - Number(b));
    const [controller] = await reader.read(root || "/", ["controller"]);
    const note = !controller
      ? ", no controller"
      : (await isMigrating(root, reader))
        ? `. ${MIGRATION_NOTE}`
        : "";
    return {
      summary: plural(ids.length, "broker") + note,
      columns: ["Id", "Role", "Endpoints", "Rack", "Client"],
      total: ids.length,
      empty: (await reader.read(root || "/", ["controller_epoch"])).length > 0 ? "No brokers" : undefined,
      rows: (await reader.read(`${root}/brokers/ids`, first(ids))).map(({ name, path, json, stat }) => [
        { text: name, path },
        String(controller?.json.brokerid) === name
          ? { text: "Controller", tone: "good" }
          : { text: "Broker", tone: "plain" },
        json.endpoints?.join(", ") ?? (json.host ? `${json.host}:${json.port}` : ""),
        String(json.rack ?? ""),
        { session: stat.owner },
      ]),
    };
  },
};
