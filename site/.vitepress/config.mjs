import { join } from "node:path";
import { slug } from "github-slugger";
import { API, OUTPUT, PAGES } from "../paths.mjs";
import { sidebar } from "../sidebar.mjs";

/** Vue would evaluate `{{ … }}` in a code span. */
function literalCodeSpans({ renderer: { rules } }) {
  const render = rules.code_inline;
  rules.code_inline = (tokens, index, ...rest) => {
    if (tokens[index].content.includes("{{")) tokens[index].attrSet("v-pre", "");
    return render(tokens, index, ...rest);
  };
}

export default {
  title: "Menagerie",
  description: "ZooKeeper, rebuilt in TypeScript",
  lang: "en-GB",
  srcDir: PAGES,
  outDir: OUTPUT,
  cacheDir: join(PAGES, "../vite"),
  // dead-links.mjs checks more, and reports everything at once.
  ignoreDeadLinks: true,
  // Keeps the sidebar and the list of pages out of every HTML file.
  metaChunk: true,
  transformHead: ({ siteData }) => [["link", { rel: "icon", href: `${siteData.base}icon.svg` }]],
  markdown: {
    // GitHub's anchors, so that the same links work in both places.
    anchor: { slugify: (heading) => slug(heading) },
    attrs: { disable: true },
    config: literalCodeSpans,
  },
  vite: { build: { chunkSizeWarningLimit: 4000, reportCompressedSize: false } },
  themeConfig: {
    logo: "/icon.svg",
    nav: [
      { text: "Manual", link: "/docs/" },
      { text: "API", link: `/${API}` },
      { text: "Commands", link: "/docs/reference/commands" },
      { text: "Configuration", link: "/docs/reference/configuration" },
    ],
    sidebar: sidebar(),
    outline: [2, 3],
    search: { provider: "local", options: { detailedView: true } },
  },
};
