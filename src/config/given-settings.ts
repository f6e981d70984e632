import type { GivenSetting } from "./config-operator.ts";
import { OptionReader } from "./option-reader.ts";
import { allOptions } from "./schema.ts";
import type { FileSettings, JvmFlags } from "./settings.ts";

/** The options that are set, by their primary key. */
export function givenSettings(file: FileSettings, flags: JvmFlags): Record<string, GivenSetting> {
  const reader = new OptionReader(file, flags.properties);
  const given: Record<string, GivenSetting> = {};
  for (const option of allOptions()) {
    const setting = reader.find(option);
    if (setting === undefined) continue;
    const { key, value, origin } = setting;
    given[option.key] = { key, text: option.type.isSecret ? null : value, origin };
  }
  return given;
}
