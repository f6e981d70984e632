#!/usr/bin/env bash
# Writes zoo.cfg and myid from the variables of the official "zookeeper" image, unless they exist, and then becomes the
# command in its arguments. docs/reference/container-image.md lists the variables.

# Without noglob, a "*" in ZOO_CFG_EXTRA or the brackets of an IPv6 address could be taken for file names.
set -o errexit -o noglob

: "${ZOO_CONF_DIR:=/conf}" "${ZOO_DATA_DIR:=/data}" "${ZOO_DATA_LOG_DIR:=/datalog}" "${ZOO_LOG_DIR:=/logs}"
export ZOO_LOG_DIR ZOOCFGDIR=$ZOO_CONF_DIR
directories=("$ZOO_CONF_DIR" "$ZOO_DATA_DIR" "$ZOO_DATA_LOG_DIR" "$ZOO_LOG_DIR")
server_user=1000

refuse() {
  echo "$1" >&2
  exit 2
}

# The official image takes any value and leaves the verdict to the server, so a doubtful one only gets a warning here.
warn() {
  echo "Warning: $1" >&2
}

# Prints a line of zoo.cfg. Arguments: key, variable, default.
setting() {
  local value=${!2:-$3} usual='^ *[+-]?[0-9]+ *$' kind="a whole number"
  [ "$3" != true ] || usual='^ *(true|false) *$' kind="true or false"
  [ "$1" != autopurge.purgeInterval ] || usual='^ *[+-]?[0-9]+(ms|[smhd])? *$'
  [[ ${value,,} =~ $usual ]] ||
    warn "$2 should be $kind, not \"$value\". After correcting it, delete $ZOO_CONF_DIR/zoo.cfg."
  echo "$1=$value"
}

# Prints each word of a variable as a line of zoo.cfg. Arguments: variable, an example of a word.
settings_in() {
  local word count=0
  for word in ${!1}; do
    count=$((count + 1))
    # The message does not quote the word, which may be a part of a password.
    [[ $word =~ ^[^\"\'=]+= ]] ||
      warn "Word $count of $1 is not key=value. Separate entries like $2 by spaces, without quotes or spaces in them."
    echo "$word"
  done
}

# Any client can make itself the administrator of an open "/", and could then download or replace all data.
backup_settings() {
  local key chosen="$ZOO_CFG_EXTRA $JVMFLAGS $SERVER_JVMFLAGS"
  if [[ $chosen =~ super(Digest|User)[^\ =]*=[^\ ] ]]; then return; fi
  for key in admin.snapshot.enabled admin.restore.enabled; do
    [[ $chosen = *"$key="* ]] || echo "$key=false"
  done
}

configuration() {
  echo "dataDir=$ZOO_DATA_DIR"
  echo "dataLogDir=$ZOO_DATA_LOG_DIR"
  setting tickTime ZOO_TICK_TIME 2000
  setting initLimit ZOO_INIT_LIMIT 5
  setting syncLimit ZOO_SYNC_LIMIT 2
  setting autopurge.snapRetainCount ZOO_AUTOPURGE_SNAPRETAINCOUNT 3
  setting autopurge.purgeInterval ZOO_AUTOPURGE_PURGEINTERVAL 0
  setting maxClientCnxns ZOO_MAX_CLIENT_CNXNS 60
  setting standaloneEnabled ZOO_STANDALONE_ENABLED true
  setting admin.enableServer ZOO_ADMINSERVER_ENABLED true
  backup_settings
  # A line in zoo.cfg would override a -D flag.
  [[ "$ZOO_CFG_EXTRA $JVMFLAGS $SERVER_JVMFLAGS" = *enforceQuota=* ]] || echo enforceQuota=true
  [ -n "$ZOO_MEMBER_SEEDS" ] || : "${ZOO_SERVERS:=server.1=localhost:2888:3888;2181}"
  local pair variable
  for pair in seeds:SEEDS address:ADDRESS id:ID role:ROLE bootstrapUntil:BOOTSTRAP_UNTIL authFile:AUTH_FILE \
    authScheme:AUTH_SCHEME tls:TLS; do
    variable=ZOO_MEMBER_${pair#*:}
    [ -z "${!variable}" ] || echo "member.${pair%:*}=${!variable}"
  done
  settings_in ZOO_SERVERS "server.1=zoo1:2888:3888;2181"
  [ -z "$ZOO_4LW_COMMANDS_WHITELIST" ] || echo "4lw.commands.whitelist=$ZOO_4LW_COMMANDS_WHITELIST"
  settings_in ZOO_CFG_EXTRA snapCount=50000
}

# Writes a file completely or not at all, because a later start keeps whatever it finds. Arguments: file, text.
write_once() {
  { echo "$2" >"$1.new" && sync "$1.new" && mv "$1.new" "$1"; } ||
    refuse "Cannot write $1. Mount a volume there that the user $EUID may write to."
}

[ $# -gt 0 ] || set -- zkServer.sh start-foreground
# A command such as zkCli.sh needs few of these. What is needed and missing is reported where it is used.
mkdir -p "${directories[@]}" 2>/dev/null || true

if [[ $EUID = 0 && ${1##*/} =~ ^zkServer(\.sh)?$ ]]; then
  # A configuration that is mounted read-only cannot change its owner, and does not have to.
  find -H "${directories[@]}" -writable ! -uid $server_user -exec chown --no-dereference $server_user {} + ||
    echo "Some files keep their owner. The server runs as the user $server_user and needs access to them." >&2
  exec setpriv --reuid $server_user --regid $server_user --clear-groups "$0" "$@"
fi

if [ ! -f "$ZOO_CONF_DIR/zoo.cfg" ]; then
  text=$(configuration)
  write_once "$ZOO_CONF_DIR/zoo.cfg" "$text"
fi

if [ -n "$ZOO_MEMBER_SEEDS" ] && [ -z "$ZOO_MY_ID" ]; then
  : # The server takes its id from member.id. A default of 1 would let every server create an ensemble.
elif [ ! -f "$ZOO_DATA_DIR/myid" ]; then
  [[ ${ZOO_MY_ID:-1} =~ ^\ *\+?[0-9]+\ *$ ]] ||
    warn "ZOO_MY_ID should be the N of a line server.N, not \"$ZOO_MY_ID\". After correcting it, delete $ZOO_DATA_DIR/myid."
  write_once "$ZOO_DATA_DIR/myid" "${ZOO_MY_ID:-1}"
elif [ -n "$ZOO_MY_ID" ] && [ "$(tr -cd 0-9 <"$ZOO_DATA_DIR/myid")" != "${ZOO_MY_ID//[ +]/}" ]; then
  echo "ZOO_MY_ID=$ZOO_MY_ID is ignored: $ZOO_DATA_DIR/myid has another id. Check that this is the right volume." >&2
fi

exec "$@"
