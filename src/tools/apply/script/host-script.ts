import { hostAndPort, isLoopback } from "../../../base/hosts.ts";
import { shellWords } from "../../../base/shell-words.ts";
import { FILE_BYTES_MAX } from "../directory/ensemble-files.ts";
import { AUTHORITIES, type EnsemblePlan, type PlannedServer, pathsOf } from "../directory/ensemble-plan.ts";
import { revocationSetting } from "../directory/server-files.ts";

/** The id of a new user `zookeeper`. Shared storage sees only numbers, so all hosts should have the same. */
const USER_ID = 2181;

/**
 * The one script that changes a host. It runs in a folder with the new files. Each step can be repeated, and uses only
 * commands that earlier releases on the host have too.
 *
 * @param origin what a server without data starts from. With null, it neither votes nor serves until a leader has sent
 *   it the data.
 */
export function hostScript(
  plan: EnsemblePlan,
  host: PlannedServer,
  origin: EnsemblePlan["origin"],
  timeoutSeconds = 300,
): string {
  const { configDir } = pathsOf(plan, host);
  const lists = AUTHORITIES.map((authority) => revocationSetting(configDir, authority));
  const peers = plan.hosts.filter(({ id }) => id !== host.id);
  const addresses = peers.map(({ name }) => hostAndPort(name, plan.ports.client));
  const adminUrls = peers.map(({ name }) => `https://${hostAndPort(name, plan.ports.admin)}`);
  return `#!/bin/sh
# Installs or updates server ${host.id} from this folder. menagerie apply runs the steps at the end of this file.
# Without it, install Menagerie in /opt/menagerie on ${host.name}, and run this script there as root.
set -eu
cd "$(dirname "$0")"
export LC_ALL=C
umask 077
id=${host.id} origin=${origin ?? "leader"} seconds=${Math.ceil(timeoutSeconds)} config=${shellWords(configDir)}
peers=${shellWords(addresses.join())} admin_urls=${shellWords(adminUrls.join())}
list_settings() { printf '%s\\n' ${shellWords(...lists)}; }
${COMMON}${isLoopback(host.name) ? LOCAL_SYSTEM : SYSTEMD}${CHECK}${INSTALL}${STEPS}`;
}

const COMMON = `
fail() { echo "$*" >&2; exit 1; }
# A step ends by itself when the connection is lost.
trap '' HUP PIPE
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
membership='^[[:space:]]*(server[.]|group|weight|peerType|dynamicConfigFile)'

if [ "$*" = update-certs ]; then
  { grep -avE '^ssl[.](quorum[.])?crl[.]location' "$config/zoo.cfg"; list_settings; } >zoo.cfg
fi
value_in() { sed -n "s/^[[:space:]]*$2[[:space:]]*=[[:space:]]*//p" "$1" | tail -n 1 | sed 's/[[:space:]]*$//'; }
setting() { value_in zoo.cfg "$1"; }
data=$(setting dataDir) logs=$(setting dataLogDir) backups=$(setting backup.to)
[ -n "$logs" ] || logs=$data

files_in() { [ ! -d "$1" ] || (cd "$1" && find . -type f | cut -c3- | grep -xE '((quorum-)?tls/)?[A-Za-z0-9_][A-Za-z0-9_.-]*' | grep -vxE 'install.sh|myid|README.txt' | sort); }
live() {
  case $1 in
    zookeeper.service) echo "$unit" ;;
    zookeeper.service.*.conf) echo "$unit.d/\${1#zookeeper.service.}" ;;
    *) echo "$config/$1" ;;
  esac
}
# Links are followed only with the permissions of the server, which can create them.
contents() { if [ -L "$1" ]; then as_server cat "$1"; else cat "$1"; fi; }
data_files() { ls "$data/version-2" "$logs/version-2" 2>/dev/null | grep -E '^(snapshot|log)[.]'; }
has_data() { data_files >/dev/null; }
`;

/** A server on the operator's machine belongs to the operator. */
const LOCAL_SYSTEM = `
state=$config/.apply unit=$config/zookeeper.service
as_server() { "$@"; }
own() { :; }
add_user() { :; }
is_unmounted() { false; }
backup_problem() { :; }
prepare_backups() { :; }
service() { ZOO_LOG_DIR=$config/logs zkServer --config "$config" "$1" >&2; }
recent_log() { tail -n 8 "$config"/logs/*; }
command -v zkServer >/dev/null || fail "The commands menagerie and zkServer must be in PATH."
`;

const SYSTEMD = `
state=/etc/zookeeper.apply unit=/etc/systemd/system/zookeeper.service PATH=/opt/menagerie/bin:$PATH:/usr/sbin:/sbin
[ -x /opt/menagerie/bin/menagerie ] || fail "Menagerie is not installed in /opt/menagerie."
exec 9>/run/zookeeper-apply.lock
flock -w $seconds 9 || fail "Another installation is still running on this host."

# A call to a share that is down may never return.
briefly() { timeout -s KILL 10 "$@" 9>&-; }
is_free() { [ -n "$1" ] && ! getent passwd "$1" >/dev/null && ! getent group "$1" >/dev/null; }
if uid=$(id -u zookeeper 2>/dev/null); then gid=$(id -g zookeeper); else
  # A new user gets the id that owns the backups.
  uid=$(briefly stat -c %u "$backups" 2>/dev/null) && is_free "$uid" || uid=${USER_ID}
  until is_free $uid; do uid=$((uid + 1)); done
  gid=$uid
fi
groups=$(id -G zookeeper 2>/dev/null || echo $gid)
server_user="setpriv --reuid $uid --regid $gid --groups $(echo $groups | tr ' ' ,)"
as_server() { (cd / && HOME=/nonexistent exec $server_user "$@" 9>&-); }
own() { chown -h $uid:$gid "$@"; }
add_user() {
  getent group zookeeper >/dev/null || groupadd --system --gid $gid zookeeper
  id zookeeper >/dev/null 2>&1 || useradd --system --uid $uid --gid zookeeper --shell /usr/sbin/nologin zookeeper
}
is_unmounted() {
  for target in $(findmnt --fstab -rno TARGET 2>/dev/null); do
    case $1/ in "$target"/*) findmnt -rno TARGET | grep -qxF "$target" || return 0 ;; esac
  done
  false
}
backup_problem() {
  case $backups in /*) ;; *) return ;; esac
  if is_unmounted "$backups"; then echo "$target is not mounted"; return; fi
  parent=$backups
  until answer=$(briefly $server_user stat -f "$parent" 2>&1); do
    case $answer in
      *"No such file"*) parent=$(dirname "$parent") ;;
      *"Permission denied"*) echo "user id $uid may not enter $parent"; return ;;
      *) echo "$parent does not respond"; return ;;
    esac
  done
  probe='file=$(mktemp "$1/.probe-XXXXXX") || exit; [ $# = 1 ] || chown "$2" "$file"; code=$?; rm "$file"; exit $code'
  if briefly $server_user sh -c "$probe" - "$parent" 2>/dev/null; then
    [ "$parent" != "$backups" ] ||
      [ -z "$(cd / && briefly $server_user find "$backups" -maxdepth 1 ! -name lost+found ! -readable -print -quit)" ] ||
      echo "user id $uid cannot read the files in $backups. Give the user zookeeper one id on all hosts"
  elif [ "$parent" != "$backups" ] || is_unused "$backups" && briefly sh -c "$probe" - "$parent" $uid 2>/dev/null; then :
  elif [ "$parent" = "$backups" ]; then
    echo "user id $uid cannot write to $backups, which belongs to id $(briefly stat -c %u "$backups"). Change its owner on the file server, or give the user zookeeper that id"
  else echo "root cannot create $backups for user id $uid. Create it with that owner on the file server"
  fi
}
# Such as a new mount point. Any other directory keeps its owner, because other hosts or programs may be using it.
is_unused() { [ "$(briefly stat -c %u "$1")" = 0 ] && ! briefly ls -A "$1" 2>&1 | grep -qvx lost+found; }
prepare_backups() {
  case $backups in /*) ;; *) return ;; esac
  briefly $server_user sh -c 'mkdir -p "$1" && test -w "$1"' - "$backups" 2>/dev/null ||
    briefly install -d -o $uid -g $gid -m 750 "$backups"
}
service() {
  [ "$1" = stop ] || { systemctl daemon-reload && systemctl enable --quiet zookeeper; } || return
  timeout $seconds systemctl "$1" zookeeper 9>&-
}
recent_log() { journalctl --quiet --no-pager -o cat -n 8 -u zookeeper; }
`;

const CHECK = String.raw`
# Prints a new zoo.cfg with the members that the server has stored, unless it needs a new list.
with_members() {
  if [ "$members" = stored ] && grep -aqE "$membership" "$config/zoo.cfg" 2>/dev/null; then
    grep -avE "$membership" "$1"
    grep -aE "$membership" "$config/zoo.cfg"
  else cat "$1"; fi
}
essence() {
  [ -f "$1" ] || return 0
  case $1 in
    *zoo.cfg) grep -avE "$membership|^[[:space:]]*(#|$)" "$1" | sort -s -t = -k 1,1 | cksum ;;
    *.service) grep -avE '^[[:space:]]*(#|$)' "$1" | cksum ;;
    *) cksum <"$1" ;;
  esac
}
differ() { [ "$(essence "$1")" != "$(essence "$2")" ]; }
# The server reloads its certificates, and reads these files only when it starts.
settings_files() { { for folder in . "$state/applied" "$state/new"; do files_in "$folder"; done; echo "$discarded"; } | grep -v / | sort -u; }
# An edit on the host may not be in effect yet, so the last installed version counts too.
needs_restart() {
  for file in $(settings_files); do
    if differ "$file" "$(live "$file")" || { [ -d "$state/applied" ] && differ "$file" "$state/applied/$file"; }; then return; fi
  done
  [ -e "$state/restart" ]
}

check_directories() {
  for directory in "$data" "$logs"; do
    if is_unmounted "$directory"; then fail "$target is not mounted."; fi
  done
  if [ -s "$data/myid" ]; then
    [ "$(tr -dc 0-9 <"$data/myid")" = $id ] || fail "$data belongs to server $(tr -dc 0-9 <"$data/myid"), but this is server $id."
  elif has_data; then fail "$data has no myid, but there are snapshots or logs. See menagerie recover."
  elif [ "$data" != "$config" ] && ls -A "$data" 2>/dev/null | grep -qvxE 'lost[+]found|version-2|myid.*|[.].*'; then
    fail "$data is not empty."
  fi
}

# Checks a copy of the new files as the server's user, and changes nothing.
check() {
  check_directories
  problem=$(backup_problem)
  [ -z "$problem" ] || echo "warn: scheduled backups will fail: $problem."
  mkdir "$stage/tls" "$stage/quorum-tls" "$stage/.data"
  for file in $(files_in .); do cp "$file" "$stage/$file"; done
  with_members zoo.cfg >"$stage/zoo.cfg"
  for file in zoo.cfg java.env zookeeper-env.sh; do
    [ -f "$stage/$file" ] || continue
    names=$(files_in . | grep -vx zoo.cfg) from=$config to=$stage awk '
      BEGIN { count = split(ENVIRON["names"], names) }
      { for (n = 1; n <= count; n++) {
          path = ENVIRON["from"] "/" names[n]
          if ((at = index($0, path)) && substr($0, at + length(path), 1) !~ /[A-Za-z0-9._-]/)
            $0 = substr($0, 1, at - 1) ENVIRON["to"] substr($0, at + length(ENVIRON["from"]))
        }
        print }' "$stage/$file" >"$stage/.new"
    mv "$stage/.new" "$stage/$file"
  done
  echo $id >"$stage/.data/myid"
  # The directories of a new server do not exist yet, and a share may hang.
  sed -e "s|^dataDir=.*|dataDir=$stage/.data|; /^dataLogDir=/d; s|^backup.to=/.*|backup.to=$stage/.backups|" "$stage/zoo.cfg" >"$stage/.new"
  mv "$stage/.new" "$stage/zoo.cfg"
  own -R "$stage"
  report=$(as_server menagerie check --config "$stage" 2>&1) || fail "$(printf '%s\n' "$report" | grep -v '^info: ' | sed "s|$stage/||g")"
  printf '%s\n' "$report" | grep -E '^warn: |is not an option' | sed "s|$stage/||g"
}
`;

const INSTALL = String.raw`
# Replaces a live file atomically with the one in a folder, or removes it if that folder has none.
put() {
  path=$(live "$2")
  if [ ! -f "$1/$2" ]; then rm -f "$path"; return; fi
  cmp -s "$1/$2" "$path" && as_server test -r "$path" && return
  write='rm -f "$1.new" && cat >"$1.new" && chmod $2 "$1.new" && sync "$1.new" && mv "$1.new" "$1"'
  case $2 in
    zookeeper.service) sh -c "$write" - "$path" 644 <"$1/$2" ;;
    # A drop-in may have credentials.
    zookeeper.service.*.conf) mkdir -p -m 755 "$unit.d"; cmp -s "$1/$2" "$path" || sh -c "$write" - "$path" 600 <"$1/$2" ;;
    zoo.cfg) with_members "$1/$2" >"$state/merged"; as_server sh -c "$write" - "$path" 600 <"$state/merged"; rm "$state/merged" ;;
    *) as_server sh -c "$write" - "$path" 600 <"$1/$2" ;;
  esac
}
# After an interruption, the old version of a file is still the one from before the first attempt.
replace() {
  mkdir -p "$state/old/tls" "$state/old/quorum-tls" "$state/new"
  touch "$state/replaced"
  for file; do
    if ! grep -qxF "$file" "$state/replaced"; then
      rm -f "$state/old/$file"
      [ ! -f "$(live "$file")" ] || { contents "$(live "$file")" >"$state/old/$file"; sync "$state/old/$file"; }
      echo "$file" >>"$state/replaced"
    fi
    put . "$file"
  done
}
make_directory() { [ -d "$1" ] || (umask 022 && mkdir -p "$1" && chmod 750 "$1"); own "$1/"; }
restart() {
  if [ -e "$state/restart" ]; then service restart || return; fi
  rm -f "$state/restart"
}

# Restores the newest backup with the password that a zoo.cfg names, and prints its point in time.
restore() {
  password=$(value_in "$1" backup.passwordFile)
  shift
  [ -z "$password" ] || set -- "$@" --password-file "$password"
  [ -z "$(setting backup.s3.endpoint)" ] || set -- "$@" --s3-endpoint "$(setting backup.s3.endpoint)"
  report=$(as_server menagerie restore "$backups" "$@")
  printf '%s\n' "$report" | sed -n '1s/^/restored: /p' || true
}

# myid comes last, because a server does not start without it.
prepare_data() {
  marker=$data/version-2/awaiting-leader
  if has_data || { [ $origin = leader ] && [ -e "$marker" ] && [ -s "$data/myid" ]; }; then return; fi
  touch "$state/restart"
  service stop 2>/dev/null || true
  rm -f "$data/myid"
  make_directory "$data"
  make_directory "$logs"
  as_server mkdir -p "$data/version-2"
  as_server touch "$marker"
  sync "$data/version-2"
  if [ $origin = backup ]; then
    rm -rf "$data/.restored"
    restore zoo.cfg --data-dir "$data/.restored"
  fi
  echo $id | as_server sh -c 'cat >"$1" && sync "$1"' - "$data/myid"
  case $origin in
    empty) rm "$marker" ;;
    backup) mv "$data/version-2" "$data/version-2.unused.$$"; mv "$data/.restored/version-2" "$data"; rm -r "$data/.restored"
      rm "$data/version-2.unused.$$/awaiting-leader"; rmdir "$data/version-2.unused.$$" 2>/dev/null || true ;;
  esac
}

install_certificates() {
  for directory in tls quorum-tls; do as_server mkdir -p "$config/$directory"; done
  replace $(files_in . | grep /)
}
install_all() {
  add_user
  make_directory "$config"
  mkdir -p "$state"
  [ -n "$problem" ] || prepare_backups || echo "warn: scheduled backups will fail: $backups cannot be created."
  if [ $is_down = true ] || needs_restart; then touch "$state/restart"; fi
  install_certificates
  changed=$(settings_files)
  rm -f "$state"/new/*
  for file in $(files_in . | grep -v /); do cp "$file" "$state/new/"; done
  replace $changed
  prepare_data
}
commit() {
  if [ -f "$state/new/zoo.cfg" ]; then rm -rf "$state/applied"; mv "$state/new" "$state/applied"; fi
  rm -rf "$state/replaced" "$state/old" "$state/new"
}
revert() {
  [ -f "$state/replaced" ] || return 0
  recent_log 2>/dev/null | sed 's/^/log: /' || true
  members=stored
  for file in $(grep -v / "$state/replaced"); do
    if differ "$state/old/$file" "$(live "$file")"; then touch "$state/restart"; fi
  done
  for file in $(cat "$state/replaced"); do put "$state/old" "$file"; done
  rm -rf "$state/replaced" "$state/old" "$state/new"
  restart
}
`;

const STEPS = String.raw`
print_file() {
  if [ -f "$2" ] && [ "$(wc -c <"$2")" -le ${FILE_BYTES_MAX} ]; then echo "file: $1 $(contents "$2" | base64 | tr -d '\n')"; fi
}
drop_ins() { ls "$unit.d" 2>/dev/null | grep -xE '[A-Za-z0-9_.-]+[.]conf' | sed 's/^/zookeeper.service./'; }
show() {
  for file in $(cd "$config" 2>/dev/null && ls -d -- * tls/* quorum-tls/* 2>/dev/null | grep -xE '[A-Za-z0-9_./-]+' | grep -v '^zoo[.]cfg[.]') zookeeper.service $(drop_ins); do
    print_file "live/$file" "$(live "$file")"
  done
  for version in applied new; do
    for file in $(files_in "$state/$version"); do print_file "$version/$file" "$state/$version/$file"; done
  done
  if [ -f "$config/zoo.cfg" ]; then
    dynamic=$(value_in "$config/zoo.cfg" dynamicConfigFile)
    print_file members "$config/$(basename "$dynamic")"
    # The data may be where an edit has put it.
    has_data || data=$(value_in "$config/zoo.cfg" dataDir)
  fi
  if has_data; then echo "fact: data"; fi
  if data_files | grep -qvE '^snapshot[.]0([.]|$)'; then echo "fact: txns"; fi
  if [ -e "$state/replaced" ] || [ -e "$state/restart" ]; then echo "fact: unfinished"; fi
}
# Without menagerie apply, nothing compares the files with those on the host or watches the ensemble.
require_no_edits() {
  [ -f "$config/zoo.cfg" ] || ! has_data || fail "$data has data already, and nothing was changed. Run menagerie apply."
  for file in $(settings_files); do
    path=$(live "$file")
    if [ -e "$path" ] && differ "$file" "$path"; then fail "$path exists already, and nothing was changed. Run menagerie apply."; fi
  done
}
# A folder cannot know whether it has been installed before. A peer that serves has a zxid, and one that has lost its
# quorum has synced its log, or has halted.
ensemble_exists() {
  if [ -e "$data/version-2/awaiting-leader" ] && [ -s "$data/myid" ]; then return; fi
  [ -n "$peers" ] && menagerie status --json --server "$peers" --admin "$admin_urls" \
    --ca tls/truststore.pem --cert tls/keystore.pem 2>/dev/null | grep -qE '"zxid": *"0x|"cnt_fsynctime": *[1-9]|"safety": *[{]'
}
finish() {
  restart || { [ ! -f "$state/old/zoo.cfg" ] || revert; fail "Server $id did not start."; }
  commit
}

members=new is_down=false discarded=$(printf '%s\n' "$@" | sed -n 's/^--discard=//p')
if has_data; then members=stored; fi
case " $* " in *" --new-members "*) members=new ;; esac
case " $* " in *" --down "*) is_down=true ;; esac
[ $# -gt 0 ] || set -- all
case $1 in
  show) show ;;
  serves) if as_server zkServer --config "$config" status 2>&1 | grep -qE '^Mode: (leader|follower|observer)'; then echo "fact: serves"; fi ;;
  check)
    check
    [ $origin != backup ] || restore "$stage/zoo.cfg" --data-dir "$stage/.restored" --dry-run
    if needs_restart; then echo "fact: restart"; fi ;;
  certificates) check; install_certificates ;;
  install) check; install_all; restart ;;
  commit) commit ;;
  revert) revert ;;
  update-certs)
    check
    install_certificates
    # A server that was set up without revocation lists needs one restart.
    if differ zoo.cfg "$config/zoo.cfg"; then touch "$state/restart"; replace zoo.cfg; fi
    finish ;;
  all)
    require_no_edits
    check
    if [ $origin = empty ] && ! has_data && ensemble_exists; then origin=leader; fi
    install_all
    finish
    service start
    [ $origin != leader ] || has_data || echo "Server $id waits for the data of the ensemble. If there is no ensemble, run menagerie apply."
    echo "Server $id is running. Delete this copy of the folder, which contains its keys." ;;
  *) fail "Usage: sh $0" ;;
esac
`;
