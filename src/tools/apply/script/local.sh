# A server on the operator's machine, which belongs to the operator.

state=$config/.apply unit=$config/zookeeper.service lock=$config/.apply/lock
as_server() { "$@"; }
in_service() { "$@"; }
own() { :; }
add_user() { :; }
is_unmounted() { false; }
backup_problem() { :; }
prepare_backups() { :; }
# The folder of this script is deleted after each step, so the server must not start in it.
service() { (cd "$config" && ZOO_LOG_DIR=$config/logs zkServer --config "$config" "$1" >&2); }
recent_log() { tail -n 8 "$config"/logs/*; }
command -v zkServer >/dev/null || fail "The commands menagerie and zkServer must be in PATH."
