import type { SettingInfo } from "../../admin/insights.ts";
import { UNKNOWN } from "../../config/environment/assignments.ts";
import { jvmFlagsOf } from "../../config/environment/jvm-flags.ts";
import { JVM_TLS_PROPERTIES } from "../../config/jvm-tls.ts";
import { isFamilyKey } from "../../config/known-keys.ts";
import type { Option } from "../../config/option.ts";
import { OptionReader } from "../../config/option-reader.ts";
import { allOptions } from "../../config/schema.ts";
import { parseJvmFlags } from "../../config/settings.ts";
import { visibleProperties } from "../../config/system-properties.ts";
import { ignoreFailure, queryCommand } from "../../monitor/commands.ts";
import type { Member } from "../../monitor/member.ts";
import { MemberMonitor } from "../../monitor/member-monitor.ts";
import { readSettings } from "../../monitor/read-settings.ts";
import { isApache, withCachedResponses } from "../../monitor/server-state.ts";
import type { Setup } from "../differences/setup.ts";

/** What is known about the settings of one server. */
export interface EffectiveSettings {
  /** The text of each setting by its key in zoo.cfg. Null means the default, and an absent key is unknown. */
  readonly values: Readonly<Record<string, string | null>>;
  /** Whether all system properties are known. Servers report them only through the AdminServer. */
  readonly hasProperties: boolean;
  /** The protections that are set and that Apache ignores. Only a Menagerie server with an AdminServer reports them. */
  readonly ownProtections?: readonly string[] | undefined;
}

/** Without these options, Apache admits more clients or takes no backups. Losing any other one opens nothing. */
const OWN_PROTECTIONS = /^(clientLimits|ssl\.metricsOnlySubject|.*\.crl\.location|backup\.to)$/;

/** Stands for a value that is set, but secret or computed by a shell. */
export const HIDDEN = "***";

/** Apache's options that have an effect in Menagerie, by key. The table of differences covers the others. */
export const SHARED_OPTIONS: ReadonlyMap<string, Option<unknown>> = new Map(
  allOptions()
    .filter(({ effect, since }) => effect.kind === "now" && !since.startsWith("Menagerie"))
    // The server line decides the role, and the membership has its own check.
    .filter(({ key }) => key !== "peerType")
    .map((option) => [option.key, option]),
);

/** Whether a migration compares this key. */
export function isComparedKey(key: string): boolean {
  return SHARED_OPTIONS.has(key) || isFamilyKey(key) || JVM_TLS_PROPERTIES.includes(key);
}

/** Whether the value must be neither printed nor saved. */
export function isSecretKey(key: string): boolean {
  return SHARED_OPTIONS.get(key)?.type.isSecret ?? /password/i.test(key);
}

/** Reads the settings of a running server of either program. Apache reveals its secrets too. */
export async function readEffectiveSettings(server: Member): Promise<EffectiveSettings> {
  const member = withCachedResponses(server);
  const monitor = new MemberMonitor(member);
  await monitor.refresh();
  const values: Record<string, string | null> = {};
  for (const { key, value, origin } of (await readSettings(monitor)).settings)
    if (SHARED_OPTIONS.get(key)?.isNamed && origin !== "file or -D flag")
      values[key] = value === "-1" ? null : value;
  const reported = await queryCommand<Record<string, string>>(member, "system_properties").catch(
    ignoreFailure,
  );
  if (reported === undefined) return { values, hasProperties: false };
  const properties = new Map(Object.entries(reported));
  const reader = new OptionReader(new Map(), properties);
  for (const [key, option] of SHARED_OPTIONS) {
    const value = reader.find(option)?.value;
    if (value !== undefined || !option.isNamed) values[key] ??= value ?? null;
  }
  // Unlike Apache, Menagerie also reads properties such as jute.maxbuffer from zoo.cfg.
  const own = isApache(monitor.status)
    ? undefined
    : await queryCommand<{ settings: SettingInfo[] }>(member, "settings").catch(ignoreFailure);
  for (const { key, value, source } of own?.settings ?? [])
    if (source === "file" && SHARED_OPTIONS.get(key)?.isNamed === false)
      values[key] = properties.get(`zookeeper.${key}`) ?? value;
  const ownProtections = own?.settings
    .filter(({ key, value, source }) => OWN_PROTECTIONS.test(key) && source !== "default" && value)
    .map(({ key }) => key);
  return { values: { ...values, ...withoutOption(properties) }, hasProperties: true, ownProtections };
}

/** The settings that Menagerie will have with these files. */
export function plannedSettings({ settings, variables, hasUnknownFlags }: Setup): EffectiveSettings {
  const flags = [...parseJvmFlags(jvmFlagsOf(variables)).properties];
  const properties = new Map(flags.map(([name, value]) => [name, value.includes(UNKNOWN) ? HIDDEN : value]));
  const reader = new OptionReader(settings, properties);
  const values: Record<string, string | null> = withoutOption(visibleProperties(settings, properties));
  const hasPortsInLines = [...settings.values()].some(
    ({ key, value }) => key === "dynamicConfigFile" || (key.startsWith("server.") && value.includes(";")),
  );
  for (const [key, option] of SHARED_OPTIONS) {
    const value = reader.find(option)?.value;
    const mayBeElsewhere = /^(secureC|c)lientPort$/.test(key)
      ? hasPortsInLines
      : hasUnknownFlags && option.properties.length > 0;
    if (value !== undefined || !mayBeElsewhere) values[key] = value ?? null;
  }
  return { values, hasProperties: !hasUnknownFlags };
}

/** The settings in a form that may be saved. */
export function withoutSecrets({ values, hasProperties }: EffectiveSettings): EffectiveSettings {
  const entries = Object.entries(values).map(([key, value]) => [
    key,
    value && isSecretKey(key) ? HIDDEN : value,
  ]);
  return { values: Object.fromEntries(entries), hasProperties };
}

/** The properties that have no row in the schema. Apache sets `authProvider.x509` by itself for a secure port. */
function withoutOption(properties: ReadonlyMap<string, string>): Record<string, string> {
  return Object.fromEntries(
    [...properties].flatMap(([name, value]) => {
      const key = name.replace(/^zookeeper\./, "");
      const isRead = key === name ? JVM_TLS_PROPERTIES.includes(key) : isFamilyKey(key);
      return isRead && key !== "authProvider.x509" ? [[key, value]] : [];
    }),
  );
}
