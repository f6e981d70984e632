import { parseConnectString } from "../../client/index.ts";
import { BadInputError } from "../../monitor/health/check.ts";

/**
 * Replaces {id}, {host} and {port}.
 * @param source what the messages call the template
 * @throws BadInputError
 */
export function fillTemplate(template: string, id: number, address: string, source: string): string {
  const { host, port } = parseConnectString(address).servers[0]!;
  // The command may hand the name to a shell, as ssh does, or take it for an option.
  if (!/^[\w:][\w.:-]*$/.test(host))
    throw new BadInputError(`The host ${host} cannot be put into a shell command. Use its address.`);
  const values: Readonly<Record<string, string | number>> = { id, host, port };
  return template.replace(/(?<![$%{])\{(\w+)\}/g, (text, key: string) => {
    if (Object.hasOwn(values, key)) return String(values[key]);
    throw new BadInputError(`${source} has the placeholder ${text}. Use {id}, {host} or {port}.`);
  });
}
