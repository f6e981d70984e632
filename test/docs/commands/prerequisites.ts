/** The prerequisites of a page. */
interface Prerequisites {
  /** Setup that runs before the page, in the same format as a page. */
  readonly text: string;
  /** Maps the page's hosts to local addresses. */
  readonly hosts?: Readonly<Record<string, string>>;
}

const serverOf = (name: string, port: number, more = ""): string => `
Save this as \`/etc/${name}/zoo.cfg\`:

\`\`\`properties
dataDir=/var/lib/${name}
clientPort=${port}
${more}
\`\`\`

\`\`\`sh
zkServer start /etc/${name}/zoo.cfg
\`\`\`
`;

const INIT_HOSTS = { "//zk1:": "//127.0.0.1:", "zk1:2281": "127.0.0.1:2281", "zk3:2281": "127.0.0.3:2281" };

/** The ensemble from `menagerie init`, with `admin.env` loaded. */
const initialised = (size: number, { before = "", after = "" } = {}): Prerequisites => ({
  hosts: INIT_HOSTS,
  text: ["", "", "```sh", before, `start-ensemble ${size}`, ". ensemble/admin.env", after, "```"].join("\n"),
});

/** The pages that need more than the installed package. */
export const PREREQUISITES: Readonly<Record<string, Prerequisites>> = {
  "docs/guides/migration.md": {
    text: `
Save this as \`/etc/zookeeper/zoo.cfg\`:

\`\`\`properties
dataDir=/var/lib/zookeeper
clientPort=2181
\`\`\`

\`\`\`sh
ln -s . menagerie
\`\`\`
`,
  },
  "docs/guides/history.md": initialised(1),
  "docs/guides/security.md": {
    hosts: { "zk1:2181": "localhost:2184" },
    text: serverOf("zookeeper", 2184),
  },
  "docs/reference/load.md": initialised(1),
  "docs/guides/queues.md": initialised(1),
  "docs/guides/overload.md": initialised(1),
  "docs/guides/monitoring.md": initialised(1),
  "docs/guides/backup.md": initialised(1),
  "docs/reference/backups.md": initialised(1, { after: "menagerie backup ./backups" }),
  "docs/guides/applications.md": initialised(1, {
    before: "mkdir -p /var/lib/node_exporter",
    after:
      "for path in entries taken dead/entry-100-000000000{7,8,9}-1a/failure; do menagerie create -p /shop/orders/$path; done; menagerie create /shop/jobs",
  }),
  "docs/guides/install.md": { hosts: INIT_HOSTS, text: "" },
  "docs/guides/maintenance.md": initialised(3, { after: "menagerie certs client billing --dir ensemble" }),
  "docs/guides/upgrading.md": initialised(3, { after: "touch menagerie-0.12.0.tgz" }),
  "docs/guides/command-line.md": {
    hosts: { ...INIT_HOSTS, "staging:2181": "localhost:2182" },
    text: `${serverOf("staging", 2182)}${initialised(1).text}`,
  },
  "docs/guides/config-files.md": initialised(1, {
    after: "export GIT_AUTHOR_NAME=Test GIT_COMMITTER_NAME=Test EMAIL=test@example.com",
  }),
  "docs/guides/troubleshooting.md": initialised(1),
  "docs/guides/rules.md": initialised(1),
  "docs/guides/teams.md": initialised(3),
  "docs/guides/recovery.md": initialised(3, { after: "menagerie create /app blue" }),
  "docs/reference/shell.md": {
    hosts: { "old:2181": "localhost:2181", "new:2181": "localhost:2182" },
    text: `${serverOf("old", 2181)}${serverOf("new", 2182)}
\`\`\`sh
zkCli create /app
zkCli create /app/config colour=blue
\`\`\`
`,
  },
};
