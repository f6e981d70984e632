# The settings and files that every step works with.

fail() { echo "$*" >&2; exit 1; }
# In a pipeline or a condition, a missing tool would pass for an empty result.
require_tools() {
  for tool; do command -v "$tool" >/dev/null || fail "The command $tool is missing on this host. Install it."; done
}
require_tools awk base64 basename cat chmod cksum cmp cp cut date dirname find grep ls mkdir mktemp mv rm sed sleep sort sync tail touch tr wc
# A step ends by itself when the connection is lost.
trap '' HUP PIPE
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
membership='^[[:space:]]*(server[.]|group|weight|peerType|dynamicConfigFile)'

if [ "$*" = update-certs ]; then
  { grep -avE '^ssl[.](quorum[.])?crl[.]location' "$config/zoo.cfg"; printf '%s\n' "$list_settings"; } >zoo.cfg
fi
value_in() {
  value=$(sed -n "s/^[[:space:]]*$2[[:space:]]*=[[:space:]]*//p" "$1" | tail -n 1 | sed 's/[[:space:]]*$//')
  case $value in "$home_written"/*) value=$home${value#"$home_written"} ;; esac
  printf '%s\n' "$value"
}
setting() { value_in zoo.cfg "$1"; }
data=$(setting dataDir) logs=$(setting dataLogDir) backups=$(setting backup.to)
[ -n "$logs" ] || logs=$data

files_in() { [ ! -d "$1" ] || (cd "$1" && find . -type f | cut -c3- | grep -xE '((quorum-)?tls/)?[A-Za-z0-9_][A-Za-z0-9_.-]*' | grep -vxE 'install.sh|myid|README.txt' | sort); }
live() {
  case $1 in
    zookeeper.service) echo "$unit" ;;
    zookeeper.service.*.conf) echo "$unit.d/${1#zookeeper.service.}" ;;
    *) echo "$config/$1" ;;
  esac
}
# Links are followed only with the permissions of the server, which can create them.
contents() { if [ -L "$1" ]; then as_server cat "$1"; else cat "$1"; fi; }
# The file in which the server has stored the members. It fails if the live zoo.cfg names none.
dynamic_file() {
  dynamic=$(value_in "$config/zoo.cfg" dynamicConfigFile 2>/dev/null)
  [ -n "$dynamic" ] && echo "$config/$(basename "$dynamic")"
}
# Callers accept only plain names.
names_in() { ls -A "$@" 2>/dev/null; }
data_files() { names_in "$data/version-2" "$logs/version-2" | grep -E '^(snapshot|log)[.]'; }
has_data() { data_files >/dev/null; }
