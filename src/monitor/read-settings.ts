import type { SettingInfo } from "../admin/insights.ts";
import type { Insights } from "../admin/insights-source.ts";
import { ignoreFailure, isNotServing, pairsOf, queryCommand, queryFourLetterWord } from "./commands.ts";
import type { Member } from "./member.ts";
import type { MemberMonitor } from "./member-monitor.ts";
import type { MemberSettings, ReportedSetting } from "./types.ts";

type ReportedSettings = Omit<MemberSettings, "name">;

/** Apache's AdminServer reveals passwords to any caller. The dashboard does not pass them on. */
const SECRET = /pass(word|phrase)|secret|superDigest|credential|token$/i;

/** Stands for the value of a secret. */
export const HIDDEN = "***";

/** Apache reads these only as system properties, so a server that lists no such property has no superuser of that kind. */
const SUPER_KEYS = ["DigestAuthenticationProvider.superDigest", "SASLAuthenticationProvider.superPassword"];

/** Apache's servers do not report their defaults. These are the defaults of the options that are commonly set. */
const APACHE_DEFAULTS = new Map(
  Object.entries({
    tickTime: "3000",
    maxClientCnxns: "60",
    clientPortListenBacklog: "-1",
    secureClientPort: "-1",
    electionAlg: "3",
    snapCount: "100000",
    preAllocSize: "65536",
    globalOutstandingLimit: "1000",
    forceSync: "yes",
    skipACL: "no",
    "jute.maxbuffer": "1048575",
    "4lw.commands.whitelist": "srvr",
    "admin.enableServer": "true",
    "admin.serverAddress": "0.0.0.0",
    "admin.serverPort": "8080",
  }),
);

/** The configuration of a member, from the best source that it offers. */
export async function readSettings(monitor: MemberMonitor): Promise<MemberSettings> {
  const { member } = monitor;
  const reported = await monitor.either(
    () => fromMenagerie(member).catch(() => fromApache(member)),
    () => fromWord(member),
  );
  const note = "This needs a running server with its AdminServer, or with conf in 4lw.commands.whitelist.";
  return { name: member.name, ...(reported ?? { settings: [], notes: [note] }) };
}

async function fromMenagerie(member: Member): Promise<ReportedSettings> {
  type Reported = { settings: SettingInfo[]; notices: ReturnType<Insights["notices"]> };
  const { settings, notices } = await queryCommand<Reported>(member, "settings");
  const warnings = notices.filter(({ level }) => level.startsWith("warn"));
  return {
    settings: settings.map((setting) => ({
      key: setting.key,
      value: setting.value,
      // The texts of defaults are written for the manual, in Markdown.
      default: setting.default?.replaceAll("`", ""),
      origin: setting.source === "default" ? null : (setting.origin ?? "start argument"),
      remarks: warnings.filter(({ key }) => key === setting.key).map(({ message }) => message),
    })),
    notes: warnings
      .filter(({ key }) => !settings.some((setting) => setting.key === key))
      .map(({ message }) => message),
  };
}

/** Apache turns most keys of its file into system properties, so those two sources cannot be told apart. */
async function fromApache(member: Member): Promise<ReportedSettings> {
  const [effective, properties, conf] = await Promise.all([
    queryCommand<Record<string, unknown>>(member, "configuration"),
    queryCommand<Record<string, string>>(member, "system_properties"),
    fromWord(member).catch(ignoreFailure),
  ]);
  const settings = new Map(conf?.settings.map((setting) => [setting.key, setting]));
  for (const [name, value] of Object.entries(properties)) {
    const key = name.replace(/^zookeeper\./, "");
    if (/^(zookeeper|jute|readonlymode|znode)\./.test(name) && !settings.has(key))
      settings.set(key, settingOf(key, value, "file or -D flag"));
  }
  for (const [name, value] of Object.entries(effective)) {
    const key = name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
    if (key !== "command" && key !== "error") settings.set(key, namedSetting(key, String(value)));
  }
  for (const key of SUPER_KEYS)
    if (!settings.has(key)) settings.set(key, { key, value: null, origin: null, remarks: [] });
  return {
    settings: [...settings.values()],
    notes: ["Apache servers do not report all options, or the exact source of each value."],
  };
}

async function fromWord(member: Member): Promise<ReportedSettings> {
  const text = await queryFourLetterWord(member, "conf");
  if (isNotServing(text)) throw new Error(text);
  const pairs = [...pairsOf(text, "=")].filter(([key]) => !/^(data(Dir|Log)Size|version)$/.test(key));
  return {
    settings: pairs.map(([key, value]) => namedSetting(key, value)),
    notes: ["The conf command reports only the main options. Enable the AdminServer to see more."],
  };
}

/** These options can only be set in the file, so a value other than the default has come from there. */
function namedSetting(key: string, value: string): ReportedSetting {
  return settingOf(key, value, (APACHE_DEFAULTS.get(key) ?? value) === value ? "not reported" : "file");
}

function settingOf(key: string, value: string, origin: string | null): ReportedSetting {
  return {
    key,
    value: SECRET.test(key) ? HIDDEN : value,
    default: APACHE_DEFAULTS.get(key),
    origin,
    remarks: [],
  };
}
