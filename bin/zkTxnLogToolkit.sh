#!/usr/bin/env bash
# Prints a transaction log, or writes a repaired or shortened copy of it:
#
#   zkTxnLogToolkit.sh [-d | -r [-y] [-v] | -c -z ZXID] LOG

# `sh` ignores the first line, and java.env may need bash.
[ -n "$BASH_VERSION" ] || exec bash "$0" "$@"
ZOOBINDIR=$(cd "$(dirname "$(readlink -f "$0" || echo "$0")")" && pwd)
. "$ZOOBINDIR/zkEnv.sh"
program=$(zk_program menagerie.js) || exit 1

exec "$NODE" "$program" toolkit zkTxnLogToolkit "$@"
