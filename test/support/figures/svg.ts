/** The colours and fonts of all charts, in a light and a dark scheme. */
export const STYLE = `
svg { --paper: #fff; --ink: #1f2328; --faint: #59636e; --rule: #e4e8ec; --ours: #0969da; --theirs: #bc4c00 }
@media (prefers-color-scheme: dark) {
  svg { --paper: #0d1117; --ink: #f0f6fc; --faint: #9198a1; --rule: #2a313c; --ours: #58a6ff; --theirs: #f0883e }
}
text { font: 11px system-ui, sans-serif; fill: var(--faint) }
.paper { fill: var(--paper); stroke: var(--rule) }
.rule { stroke: var(--rule) }
.title, .heading { font-size: 12px; font-weight: 600; fill: var(--ink) }
.title { font-size: 15px }
.menagerie { color: var(--ours) }
.apache { color: var(--theirs) }
polyline { fill: none; stroke: currentColor; stroke-width: 2; stroke-linejoin: round }
.apache polyline { stroke-dasharray: 5 4 }
circle { fill: currentColor; stroke: var(--paper); stroke-width: 1.5 }
.value { fill: currentColor; font-weight: 600; stroke: var(--paper); stroke-width: 3; paint-order: stroke }
`;

export const escaped = (content: string): string => content.replaceAll("&", "&amp;").replaceAll("<", "&lt;");

/** Draws escaped text. `kind` is a class of {@link STYLE}. */
export function text(x: number, y: number, content: string, anchor = "middle", kind = "label"): string {
  return `<text x="${x}" y="${y}" text-anchor="${anchor}" class="${kind}">${escaped(content)}</text>`;
}
