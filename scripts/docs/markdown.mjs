// Small builders of Markdown that GitHub and the site render alike.

export const code = (text) => `\`${text}\``;

/** Capitalises a phrase and ends it with a full stop. */
export const sentence = (text) => `${text[0].toUpperCase()}${text.slice(1)}${text.endsWith(".") ? "" : "."}`;

function row(cells) {
  return `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
}

export function table(head, rows) {
  return [row(head), row(head.map(() => "---")), ...rows.map(row)].join("\n");
}

/** Replaces the text between each `<!-- begin NAME -->` and `<!-- end NAME -->` with `sections[NAME]`. */
export function fillSections(path, page, sections) {
  const missing = new Set(Object.keys(sections));
  const filled = page.replace(/<!-- begin ([\w -]+) -->[\s\S]*?<!-- end \1 -->/g, (_all, name) => {
    if (!missing.delete(name)) throw new Error(`${path} has an unknown or repeated section "${name}"`);
    return `<!-- begin ${name} -->\n\n${sections[name]}\n\n<!-- end ${name} -->`;
  });
  if (missing.size > 0) throw new Error(`${path} lacks the sections ${[...missing].join(", ")}`);
  return filled;
}
