// The Helm chart's table of the server's options, with which it rejects a value before anything is applied.

const DECIMAL = "[+-]?[0-9]+";
const DECODED = "[+-]?([0-9]+|(0[xX]|#)[0-9a-fA-F]+)";

/** The last accepted integer between an accepted one and `end`. */
function boundOf(accepts, inside, end) {
  for (let outside = end; !accepts(end);) {
    const middle = inside + Math.trunc((outside - inside) / 2);
    if (middle === inside) return inside;
    if (accepts(middle)) inside = middle;
    else outside = middle;
  }
  return end;
}

/** A row never rejects a value that the server accepts. An empty value of a system property means its default. */
function rowOf({ key, type, isNamed }) {
  const accepts = (value) => type.parse(String(value), "named").ok;
  const orEmpty = (pattern) => `^(${pattern})${isNamed && !accepts("") ? "" : "?"}$`;
  switch (type.name) {
    case "int":
    case "long": {
      const inside = Array.from({ length: 31 }, (_, bit) => 2 ** bit).find(accepts);
      const [min, max] = [-1, 1].map((sign) => boundOf(accepts, inside, sign * Number.MAX_SAFE_INTEGER));
      const allowed = `a whole number${type.range === "" ? "" : ` (${type.range.trim()})`}`;
      const digits = isNamed ? DECIMAL : DECODED;
      return { pattern: orEmpty(accepts("auto") ? `${digits}|[aA][uU][tT][oO]` : digits), min, max, allowed };
    }
    case "bool":
      if (!isNamed || key.startsWith("metricsProvider.")) return {};
      return { pattern: `(?i)${orEmpty("true|false")}`, allowed: type.range };
    case "yes/no":
      return { booleans: { true: "yes", false: "no" } };
    case "choice": {
      const spellings = type.range.replace('""', "").split(", ");
      const wordFor = (...words) => words.find((word) => spellings.includes(word));
      const booleans = { true: wordFor("true", "on", "yes"), false: wordFor("false", "off", "no") };
      return { pattern: `(?i)${orEmpty(spellings.join("|"))}`, allowed: type.range, booleans };
    }
    default:
      return {};
  }
}

export function chartOptions({ allOptions, authFamilies, noEffectOptions }) {
  const rows = [
    ...allOptions().map((option) => [option, rowOf(option)]),
    ...[...authFamilies, ...noEffectOptions].map((option) => [option, {}]),
  ];
  const byKey = new Map(
    rows.flatMap(([{ key, aliases = [] }, row]) => [key, ...aliases].map((name) => [name, row])),
  );
  const lines = [...byKey].map(
    ([key, row]) => `${key}: ${JSON.stringify(row).replace(',"booleans":{}', "")}\n`,
  );
  return `# Generated from src/config/schema/ by \`npm run docs\`.\n${lines.sort().join("")}`;
}
