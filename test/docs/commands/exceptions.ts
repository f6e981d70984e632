/** A command in the manual that the tests do not run as written. */
export interface Exception {
  /** Relative to the repository root. */
  readonly page: string;
  /** The whole command, without its trailing comment. */
  readonly command: string;
  readonly why: string;
  /** The substitute: as much of the command as every machine can run quickly. */
  readonly instead?: string;
}

const APACHE = "installs Apache ZooKeeper with apt-get, and takes minutes";
const NGINX = "needs nginx; test/interop/tools/config-files.test.ts runs it";
const DOCKER = "needs Docker";
const CLUSTER = "needs a cluster; test/kubernetes runs such commands";
const HOSTS = "needs hosts; test/interop/apply runs it over ssh";
const FOR_HOURS = "takes minutes to hours";

/** All exceptions. A row whose command no longer appears on its page fails the tests. */
export const EXCEPTIONS: readonly Exception[] = [
  {
    page: "README.md",
    command: "npm install && npm test",
    why: "is what runs this test",
  },
  ...["menagerie member list", "menagerie leader transfer"].map((command) => ({
    page: "docs/getting-started/quickstart.md",
    command,
    why: "needs an ensemble; test/scenario/starts runs it",
  })),
  {
    page: "docs/guides/applications.md",
    command: "menagerie apps /shop",
    why: "exits with 1, because it finds problems",
    instead: "menagerie apps /shop | grep '3 dead letters'",
  },
  {
    page: "docs/guides/history.md",
    command: "menagerie get /config --at 0x100000006",
    why: "has a zxid from earlier output",
    instead:
      "menagerie get /config --at $(menagerie history /config --json | grep -m1 pool=10 | jq -r .zxid)",
  },
  {
    page: "docs/guides/recovery.md",
    command: "snapshot=snapshot.200000000",
    why: "has a name from earlier output",
    instead: "snapshot=$(ls -t ensemble/127.0.0.1/version-2 | grep -m1 ^snapshot)",
  },
  {
    page: "docs/guides/config-files.md",
    command:
      "menagerie export /nginx --dir /etc/nginx/conf.d --watch -- menagerie lock /locks/reload --wait 0 -- timeout 60 sh -c 'nginx -s reload && sleep 1'",
    why: NGINX,
    instead: "menagerie export /nginx --dir /etc/nginx/conf.d",
  },
  {
    page: "docs/guides/config-files.md",
    command:
      'nginx -t -p "$PWD" -c check.conf && menagerie lock /locks/import -- menagerie import site /nginx --overwrite --prune --yes',
    why: NGINX,
    instead: "menagerie lock /locks/import -- menagerie import site /nginx --overwrite --prune --yes",
  },
  { page: "docs/guides/config-files.md", command: "curl -s http://127.0.0.1:8000", why: NGINX },
  {
    page: "docs/guides/config-files.md",
    command:
      "menagerie watch /services/web -- sh -c 'menagerie ls -1 --linearizable /services/web > new && mv new servers.txt'",
    why: "runs until Ctrl-C; test/scenario/cli/export-directory.test.ts runs such a command",
    instead: "menagerie ls -1 --linearizable /nginx",
  },
  {
    page: "docs/guides/proxy.md",
    command: "menagerie proxy --server zk1:2181,zk2:2181,zk3:2181 --listen 127.0.0.1:2181",
    why: "runs until Ctrl-C and needs those servers; test/interop/clients/proxy.test.ts runs it",
    instead: "menagerie proxy --help",
  },
  {
    page: "docs/guides/dashboard.md",
    command: "menagerie dashboard zk1:2181,zk2:2181,zk3:2181",
    why: "runs until Ctrl-C and needs those servers; test/interop/dashboard runs it",
    instead: "menagerie dashboard --help",
  },
  {
    page: "docs/guides/kubernetes.md",
    command:
      'docker build --file deploy/Dockerfile --build-arg WITH_S3=true --build-arg WITH_KERBEROS=true --tag "$IMAGE:0.12.0" .',
    why: DOCKER,
  },
  { page: "docs/guides/kubernetes.md", command: 'docker push "$IMAGE:0.12.0"', why: DOCKER },
  {
    page: "docs/guides/kubernetes.md",
    command: 'helm install zk deploy/helm/menagerie --set image.repository="$IMAGE" --wait',
    why: CLUSTER,
  },
  { page: "docs/guides/kubernetes.md", command: "helm test zk", why: CLUSTER },
  {
    page: "docs/guides/kubernetes.md",
    command: "kubectl rollout status deployment/zk-controller",
    why: CLUSTER,
  },
  {
    page: "docs/guides/kubernetes.md",
    command: "kubectl get secret zk-users --output 'go-template={{.data.app | base64decode}}'",
    why: CLUSTER,
  },
  ...[
    "kubectl exec zk-0 -- menagerie member list",
    "kubectl exec zk-0 -- menagerie sessions list",
    "kubectl exec zk-0 -- menagerie top",
    "kubectl exec zk-0 -- menagerie doctor",
    "kubectl exec zk-0 -- menagerie leader transfer",
    "kubectl exec zk-0 -- menagerie backup /tmp/backup",
    "kubectl cp zk-0:/tmp/backup backup",
    "kubectl port-forward zk-0 2181 8080",
    "(umask 077 && kubectl exec zk-0 -- cat /conf/client.jaas > admin.jaas)",
    "export CLIENT_JVMFLAGS=-Djava.security.auth.login.config=$PWD/admin.jaas",
    `PASSWORD=$(kubectl get secret zk-auth --output 'go-template={{index .data "admin-password" | base64decode}}')`,
  ].map((command) => ({ page: "docs/guides/kubernetes.md", command, why: CLUSTER })),
  ...[
    "npm run compose",
    "docker compose --file deploy/compose.yaml stop zoo1",
    "docker compose --file deploy/compose.yaml down",
  ].map((command) => ({
    page: "docs/getting-started/quickstart.md",
    command,
    why: "needs Docker; test/kubernetes runs it on podman",
  })),
  ...[
    "groupadd --system zookeeper-proxy",
    "mkdir -p /etc/zookeeper-proxy /etc/systemd/system/menagerie-proxy.service.d",
    "printf '[Service]\\nSupplementaryGroups=zookeeper-proxy\\n' > /etc/systemd/system/menagerie-proxy.service.d/tls.conf",
    "printf '%s\\n' MENAGERIE_CA=/etc/zookeeper-proxy/truststore.pem MENAGERIE_CERT=/etc/zookeeper-proxy/keystore.pem >> /etc/zookeeper/proxy.env",
    "install -m 640 -g zookeeper-proxy keystore.pem truststore.pem /etc/zookeeper-proxy/",
    "systemctl daemon-reload && systemctl restart menagerie-proxy",
  ].map((command) => ({
    page: "docs/guides/proxy.md",
    command,
    why: "needs systemd; test/deployment runs it",
  })),
  {
    page: "docs/guides/kubernetes.md",
    command: "helm upgrade zk deploy/helm/menagerie --reuse-values --set replicas=5 --wait",
    why: CLUSTER,
  },
  {
    page: "docs/guides/kubernetes.md",
    command: "kubectl exec zk-1 -- touch /data/force-new-cluster",
    why: CLUSTER,
  },
  { page: "docs/guides/kubernetes.md", command: "kubectl delete pod zk-1", why: CLUSTER },
  {
    page: "docs/guides/kubernetes.md",
    command:
      "kubectl wait statefulset/zk --for \"jsonpath={.status.observedGeneration}=$(kubectl get statefulset/zk -o 'jsonpath={.metadata.generation}')\"",
    why: CLUSTER,
  },
  {
    page: "docs/guides/kubernetes.md",
    command:
      "kubectl wait statefulset/zk --for \"jsonpath={.status.updatedReplicas}=$(kubectl get statefulset/zk -o 'jsonpath={.spec.replicas}')\" --timeout 30m",
    why: CLUSTER,
  },
  { page: "docs/guides/install.md", command: "menagerie apply", why: HOSTS },
  ...[
    "menagerie apply --dir staging --recreate backup --from /mnt/shared/zookeeper",
    "(. staging/admin.env && menagerie ls /)",
  ].map((command) => ({ page: "docs/guides/backup.md", command, why: HOSTS })),
  { page: "docs/guides/recovery.md", command: "menagerie apply --recreate backup", why: HOSTS },
  ...[
    "menagerie init --add zk4 zk5",
    "menagerie member remove 3",
    "menagerie init --add zk6",
    "menagerie apply --replace-cas",
    "menagerie apply --retire-cas",
  ].map((command) => ({ page: "docs/guides/maintenance.md", command, why: HOSTS })),
  {
    page: "docs/guides/install.md",
    command: ". ensemble/admin.env",
    why: "needs those hosts",
    instead: "rm -r ensemble && start-ensemble 1 && . ensemble/admin.env",
  },
  {
    page: "docs/guides/migration.md",
    command: [
      "menagerie migrate plan zk1:2181,zk2:2181,zk3:2181 --admin 8080 --config zoo.cfg --out migration \\",
      "  --check           'ssh {host} menagerie check --strict /etc/zookeeper/zoo.cfg' \\",
      "  --stop-apache     'ssh {host} sudo systemctl disable --now zookeeper' \\",
      "  --start-menagerie 'ssh {host} sudo systemctl enable --now menagerie' \\",
      "  --stop-menagerie  'ssh {host} sudo systemctl disable --now menagerie' \\",
      "  --start-apache    'ssh {host} sudo systemctl enable --now zookeeper'",
    ].join("\n"),
    why: "needs those Apache servers; test/interop/doctor plans and runs a migration",
    instead: "menagerie migrate plan --help",
  },
  {
    page: "docs/guides/migration.md",
    command: "apache/bin/zkServer.sh stop",
    why: "needs Apache ZooKeeper; test/interop replaces its servers by ours",
  },
  {
    page: "docs/guides/install.md",
    command: "sudo npm install --global --prefix /opt/menagerie ./menagerie-0.12.0.tgz",
    why: "takes minutes; test/package installs the packed file",
    instead:
      'mkdir -p /opt/menagerie/bin && ln -sf "$(command -v menagerie)" "$(command -v zkServer)" /opt/menagerie/bin/',
  },
  {
    page: "docs/guides/kubernetes.md",
    command: "kubectl apply --filename deploy/kubernetes.yaml",
    why: "needs a cluster; test/interop/tools checks the file against the schemas",
  },
  {
    page: "docs/guides/install.md",
    command: "npm run executable",
    why: "is slow; test/interop/tools runs it",
  },
  {
    page: "docs/guides/install.md",
    command: "docker build --file deploy/Dockerfile --tag menagerie .",
    why: DOCKER,
  },
  {
    page: "docs/guides/install.md",
    command:
      "docker run --detach --name zookeeper --restart on-failure -p 2181:2181 -v zk-data:/data -v zk-datalog:/datalog menagerie",
    why: DOCKER,
  },
  {
    page: "docs/guides/install.md",
    command: "docker exec zookeeper zkServer.sh status",
    why: DOCKER,
  },
  {
    page: "docs/internals/simulation.md",
    command: "npm run sim -- --seeds 10000",
    why: FOR_HOURS,
    instead: "npm run sim -- --seeds 2 --faults 3",
  },
  {
    page: "docs/internals/simulation.md",
    command: "npm run sim -- --seeds 500 --servers 5",
    why: FOR_HOURS,
    instead: "npm run sim -- --seeds 1 --servers 5 --faults 3",
  },
  {
    page: "docs/internals/simulation.md",
    command: "npm run sim -- --seeds 500 --shape joining",
    why: FOR_HOURS,
    instead: "npm run sim -- --seeds 1 --shape joining --faults 3",
  },
  {
    page: "docs/internals/simulation.md",
    command: "npm run sim -- --seeds 500 --snapshot-interval --faults 10",
    why: FOR_HOURS,
    instead: "npm run sim -- --seeds 1 --snapshot-interval --faults 3",
  },
  {
    page: "docs/internals/simulation.md",
    command: "npm run sim -- --matrix",
    why: "takes minutes; test/simulation runs a sample",
  },
  {
    page: "docs/internals/simulation.md",
    command: "npm run sim -- --recovery",
    why: "takes minutes; test/simulation runs a sample",
  },
  {
    page: "docs/internals/simulation.md",
    command: "npm run sim -- --bug all",
    why: "takes minutes; test/simulation plants each bug",
  },
  {
    page: "docs/internals/simulation.md",
    command: "npm run sim -- --bug stale-vote --seed 1",
    why: "ends with 1, because the bug is found",
    instead: "! npm run sim -- --bug stale-vote --seed 1",
  },
  {
    page: "docs/internals/simulation.md",
    command: "npm run sim -- --seeds 100 --moves",
    why: "takes minutes",
    instead: "npm run sim -- --seeds 1 --moves --faults 3",
  },
  {
    page: "docs/internals/simulation.md",
    command: "npm run sim -- --seeds 100 --mode congested",
    why: "takes minutes, and test/simulation/congested-seeds.full.test.ts runs these seeds",
    instead: "npm run sim -- --seeds 1 --mode congested --faults 3",
  },
  {
    page: "docs/internals/simulation.md",
    command: "npm run sim -- --seeds 100 --memory",
    why: "takes minutes",
    instead: "npm run sim -- --seeds 1 --memory --faults 3",
  },
  {
    page: "docs/internals/simulation.md",
    command: "npm run sim -- --seeds 500 --log-dir",
    why: "takes minutes",
    instead: "npm run sim -- --seeds 1 --log-dir --faults 3",
  },
  { page: "docs/internals/benchmarks.md", command: "npm run bench -- headline --store", why: APACHE },
  {
    page: "docs/internals/benchmarks.md",
    command: "npm run bench -- ensemble multi --rounds 7",
    why: APACHE,
  },
  {
    page: "docs/internals/benchmarks.md",
    command: "npm run bench -- set-8x32 --subject menagerie --cpu-prof /tmp/profiles",
    why: "takes a minute, and replaces dist/ while other suites use it",
    instead:
      "npm run bench -- set-8x32 --subject menagerie --cpu-prof /tmp/profiles --seconds 1 --warmup 1 --rounds 1 --no-build",
  },
];
