import type { HostPaths } from "./ensemble-plan.ts";

/** The template of all units. `npm run docs` writes those in deploy/. */
function unit(name: string, dependencies: readonly string[], service: readonly string[]): string {
  return `${[
    "[Unit]",
    `Description=ZooKeeper ${name} (Menagerie)`,
    "Wants=network-online.target",
    "After=network-online.target",
    "# Restarts never give up, because even a missing file or a busy port can be temporary.",
    "StartLimitIntervalSec=0",
    ...dependencies,
    "",
    "[Service]",
    `# The ${name} is ready when it has opened its ports. It does not wait for a quorum.`,
    "Type=notify",
    "NotifyAccess=all",
    "Restart=on-failure",
    "LimitNOFILE=65536",
    "NoNewPrivileges=true",
    ...service,
    "",
    "[Install]",
    "WantedBy=multi-user.target",
  ].join("\n")}\n`;
}

/** For a server whose paths are unknown. Existing installations often have their files in /home or /usr/local. */
const GENERIC_DIRECTORIES = [
  "StateDirectory=zookeeper",
  "StateDirectoryMode=0750",
  "ProtectSystem=full",
  "# Add any other directory in /etc or /usr that the server writes to.",
  "ReadWritePaths=-/etc/zookeeper -/usr/local",
];

/** The shortest default of TimeoutStopSec among the common distributions. That of systemd itself is 90. */
const DEFAULT_STOP_SECONDS = 45;
/** A server ends at most 7 seconds after its shutdown timeout. */
const STOP_MARGIN_SECONDS = 15;

/** systemd has a job for the target while a service such as `chrony-wait` holds it back. It reads `$$` as `$`. */
const AWAIT_CLOCK =
  "while [ $$(cut -d. -f1 /proc/uptime) -lt 300 ] && systemctl list-jobs | grep -qF time-sync.target; do sleep 1; done";

/** A server's unit. */
export function serverUnit(paths?: HostPaths, shutdownTimeoutMs = 0): string {
  const stopSeconds = Math.ceil(shutdownTimeoutMs / 1000) + STOP_MARGIN_SECONDS;
  const { configDir = "/etc/zookeeper", dataDir = "/var/lib/zookeeper", dataLogDir = dataDir } = paths ?? {};
  return unit(
    "server",
    [
      "# Prevents a start with an empty data directory before the disk is mounted.",
      `RequiresMountsFor=${[...new Set([dataDir, dataLogDir])].map(quoted).join(" ")}`,
    ],
    [
      "RestartSec=5",
      "TimeoutStartSec=infinity",
      ...(stopSeconds > DEFAULT_STOP_SECONDS ? [`TimeoutStopSec=${stopSeconds}`] : []),
      "User=zookeeper",
      "# Waits for a synchronised clock until five minutes after the boot. After=time-sync.target could wait for ever.",
      `ExecStartPre=-/bin/sh -c '${AWAIT_CLOCK}'`,
      "# The directory has zoo.cfg, and may have java.env and zookeeper-env.sh.",
      `ExecStart=/opt/menagerie/bin/zkServer --config ${quoted(configDir)} start-foreground`,
      "# A private /tmp would be deleted at every stop, with any data in it.",
      "PrivateTmp=false",
      ...(paths === undefined ? GENERIC_DIRECTORIES : protection(paths)),
    ],
  );
}

/** systemd resolves ReadWritePaths before a start, so listing the backups would make the start depend on their share. */
function protection({ configDir, dataDir, dataLogDir = dataDir, backupTo }: HostPaths): string[] {
  const written = [...new Set([configDir, dataDir, dataLogDir])];
  // ProtectHome=true would hide these from the server, whatever ReadWritePaths says.
  const isInHome = (path: string): boolean => /^\/(home|root|run\/user)(\/|$)/.test(path);
  return [
    `ProtectHome=${isInHome(backupTo) ? false : written.some(isInHome) ? "read-only" : true}`,
    `ProtectSystem=${/^\/(etc|usr|boot|efi)(\/|$)/.test(backupTo) ? false : "full"}`,
    "# The server rewrites its configuration when the members change.",
    `ReadWritePaths=${written.map(quoted).join(" ")}`,
  ];
}

/** The settings that only the units of earlier releases had. */
export function formerUnitLines({ configDir, dataDir, backupTo }: HostPaths): string[] {
  return [
    `ExecStart=/opt/menagerie/bin/zkServer start-foreground ${configDir}/zoo.cfg`,
    "After=network-online.target time-sync.target",
    "RestartPreventExitStatus=2",
    "PrivateTmp=true",
    "ProtectHome=read-only",
    "ProtectSystem=full",
    `ReadWritePaths=${configDir} ${dataDir} -${backupTo}`,
  ];
}

/** The unit of `menagerie proxy`. */
export function proxyUnit(): string {
  return unit(
    "proxy",
    [],
    [
      "# The clients must reconnect within their session timeout.",
      "RestartSec=500ms",
      "DynamicUser=true",
      "# Sets MENAGERIE_SERVER, and any variables for TLS and a login.",
      "EnvironmentFile=/etc/zookeeper/proxy.env",
      "ExecStart=/opt/menagerie/bin/menagerie proxy --listen 127.0.0.1:2181",
    ],
  );
}

function quoted(path: string): string {
  return /^[\w./+@=,-]+$/.test(path) ? path : JSON.stringify(path).replaceAll("%", "%%");
}
