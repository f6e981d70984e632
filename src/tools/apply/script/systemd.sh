# A host with systemd, where the script runs as root and the server as the user zookeeper.

state=/etc/zookeeper.apply unit=/etc/systemd/system/zookeeper.service lock=/run/zookeeper-apply.run
PATH=/opt/menagerie/bin:$PATH:/usr/sbin:/sbin
require_tools chown env findmnt flock getent id setpriv stat systemctl timeout
service_path=$(systemctl show-environment 2>/dev/null | sed -n 's/^PATH=//p')
: "${service_path:=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin}"
[ -x /opt/menagerie/bin/menagerie ] || fail "Menagerie is not installed in /opt/menagerie."
exec 9>/run/zookeeper-apply.lock
flock -w $seconds 9 || fail "Another installation is still running on this host."

# A call to a share that is down may never return.
briefly() { timeout -s KILL 10 "$@" 9>&-; }
is_free() { [ -n "$2" ] && ! getent "$1" "$2" >/dev/null; }
find_user() {
  if uid=$(id -u zookeeper 2>/dev/null); then gid=$(id -g zookeeper); else
    # Shared storage sees only numbers, so a new user gets the id that owns the backups, or the same on all hosts.
    uid=$(briefly stat -c %u "${restore_from:-$backups}" 2>/dev/null) && is_free passwd "$uid" || uid=2181
    until is_free passwd "$uid"; do uid=$((uid + 1)); done
    # Until its own group exists, it has that of nobody.
    gid=65534
  fi
  groups=$({ id -G zookeeper 2>/dev/null || echo "$gid"; } | tr ' ' ,)
}
find_user
as_server() { (cd / && HOME=/nonexistent exec setpriv --reuid "$uid" --regid "$gid" --groups "$groups" "$@" 9>&-); }
briefly_as_server() { briefly setpriv --reuid "$uid" --regid "$gid" --groups "$groups" "$@"; }
unit_variables() {
  [ -f .variables ] || return 0
  cat .variables
  while IFS= read -r variables; do
    [ ! -f "$variables" ] || contents "$variables" | sed -E "s/^[[:space:]]+//; s/[[:space:]]+\$//; s/^([^=]*)=[\"'](.*)[\"']\$/\1=\2/" |
      grep -aE '^[A-Za-z_][A-Za-z0-9_]*=' || true
  done <.variable-files
}
# Runs a command of the package with the variables of the service. They may be secret, so they are no arguments.
in_service() {
  program=/opt/menagerie/bin/$1
  shift
  as_server test -x "$program" || fail "The user zookeeper may not run $program. Run chmod -R a+rX /opt/menagerie."
  # shellcheck disable=SC2016 # The inner shell expands it.
  unit_variables | as_server env -i PATH="$service_path" HOME=/nonexistent USER=zookeeper \
    sh -c 'while IFS= read -r line; do export "$line"; done; exec "$@"' - "$program" "$@"
}
own() { chown -h "$uid:$gid" "$@"; }
add_user() {
  if ! is_free group zookeeper; then :
  elif is_free group "$uid"; then groupadd --system --gid "$uid" zookeeper
  else groupadd --system zookeeper; fi
  id zookeeper >/dev/null 2>&1 || useradd --system --uid "$uid" --gid zookeeper --shell /usr/sbin/nologin zookeeper
  find_user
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
  until answer=$(briefly_as_server stat -f "$parent" 2>&1); do
    case $answer in
      *"No such file"*) parent=$(dirname "$parent") ;;
      *"Permission denied"*) echo "user id $uid may not enter $parent"; return ;;
      *) echo "$parent does not respond"; return ;;
    esac
  done
  # shellcheck disable=SC2016 # The inner shell expands it.
  probe='file=$(mktemp "$1/.probe-XXXXXX") || exit; [ $# = 1 ] || chown "$2" "$file"; code=$?; rm "$file"; exit $code'
  if briefly_as_server sh -c "$probe" - "$parent" 2>/dev/null; then
    [ "$parent" != "$backups" ] ||
      [ -z "$(cd / && briefly_as_server find "$backups" -maxdepth 1 ! -name lost+found ! -readable -print -quit)" ] ||
      echo "user id $uid cannot read the files in $backups. Give the user zookeeper one id on all hosts"
  elif [ "$parent" != "$backups" ] || is_unused "$backups" && briefly sh -c "$probe" - "$parent" "$uid" 2>/dev/null; then :
  elif [ "$parent" = "$backups" ]; then
    echo "user id $uid cannot write to $backups, which belongs to id $(briefly stat -c %u "$backups"). Change its owner on the file server, or give the user zookeeper that id"
  else echo "root cannot create $backups for user id $uid. Create it with that owner on the file server"
  fi
}
# Such as a new mount point. Any other directory keeps its owner, because other hosts or programs may be using it.
is_unused() { [ "$(briefly stat -c %u "$1")" = 0 ] && ! briefly ls -A "$1" 2>&1 | grep -qvxE 'lost[+]found|[.]probe-.*'; }
# A file server may admit only one of the two.
as_server_or_root() { briefly_as_server "$@" || briefly "$@"; }
# Takes a step and the id of a probe file, which one host writes and the others look for. It reports nothing of a share
# that is down. The location may not exist yet, so the file lies in the nearest directory, and is named for the rest.
probe_share() {
  if is_unmounted "$backups"; then return; fi
  parent=$backups rest=
  until answer=$(as_server_or_root ls -d "$parent/." 2>&1); do
    case $answer in
      *"No such file"* | *"Not a directory"*) rest=$(basename "$parent")/$rest parent=$(dirname "$parent") ;;
      *) return 0 ;;
    esac
  done
  file=$parent/.probe-$2-$(echo "$rest" | cksum | cut -d ' ' -f 1)
  case $1 in
    write-probe) if (umask 022 && as_server_or_root touch "$file" 2>/dev/null); then echo "probe: written"; fi ;;
    find-probe) answer=$(as_server_or_root ls -d "$file" 2>&1) || case $answer in *"No such file"*) echo "probe: missing" ;; esac ;;
    remove-probe) as_server_or_root rm -f "$file" 2>/dev/null || true ;;
  esac
}
prepare_backups() {
  case $backups in /*) ;; *) return ;; esac
  # shellcheck disable=SC2016 # The inner shell expands it.
  briefly_as_server sh -c 'mkdir -p "$1" && test -w "$1"' - "$backups" 2>/dev/null ||
    briefly install -d -o "$uid" -g "$gid" -m 750 "$backups"
}
service() {
  [ "$1" = stop ] || { systemctl daemon-reload && systemctl enable --quiet zookeeper; } || return
  timeout $seconds systemctl "$1" zookeeper 9>&-
}
recent_log() { journalctl --quiet --no-pager -o cat -n 8 -u zookeeper; }
