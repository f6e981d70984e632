import { join } from "node:path";
import { slug } from "github-slugger";
import { API, OUTPUT, PAGES } from "../paths.mjs";
import { sidebars } from "../sidebar.mjs";

/** Before a capital in camel case, and after a dot or an underscore. */
const WORD_BOUNDARY = /(?<=[a-z])(?=[A-Z][a-z])|(?<=\w[._])(?=\w)/g;

/** Lets long option and metric names wrap, and keeps Vue from evaluating `{{ … }}`. */
function codeSpans({ renderer, utils }) {
  renderer.rules.code_inline = (tokens, index) => {
    const { content } = tokens[index];
    const html = utils
      .escapeHtml(content)
      .replace(/[\w.]{28,}/g, (name) => name.replace(WORD_BOUNDARY, "<wbr>"));
    return `<code${content.includes("{{") ? " v-pre" : ""}>${html}</code>`;
  };
}

/** @type {(markdown: import("vitepress").MarkdownRenderer) => void} */
function diagrams({ renderer, utils }) {
  const { fence } = renderer.rules;
  renderer.rules.fence = (tokens, index, ...rest) => {
    const { info, content } = tokens[index];
    return info === "mermaid"
      ? `<Diagram source="${utils.escapeHtml(content)}" />`
      : fence(tokens, index, ...rest);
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
  transformPageData({ relativePath, frontmatter }) {
    if (relativePath.startsWith(`${API}/`)) frontmatter.pageClass = "api";
  },
  markdown: {
    // GitHub's anchors, so that the same links work in both places.
    anchor: { slugify: (heading) => slug(heading) },
    attrs: { disable: true },
    config: (markdown) => markdown.use(codeSpans).use(diagrams),
  },
  vite: { build: { chunkSizeWarningLimit: 4000, reportCompressedSize: false } },
  themeConfig: {
    logo: "/icon.svg",
    nav: [
      { text: "Manual", link: "/docs/" },
      { text: "API", link: `/${API}` },
      { text: "Commands", link: "/docs/reference/commands" },
      { text: "Configuration", link: "/docs/reference/configuration" },
      { text: "For contributors", link: "/docs/internals/" },
    ],
    sidebar: sidebars(),
    outline: [2, 3],
    search: {
      provider: "local",
      options: {
        detailedView: true,
        // Users look for the guides and the reference more often than for the internals.
        miniSearch: { searchOptions: { boostDocument: (id) => (id.includes("/internals/") ? 0.4 : 1) } },
      },
    },
  },
};
