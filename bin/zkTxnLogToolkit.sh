#!/usr/bin/env bash
# Prints a transaction log, or writes a repaired or shortened copy of it:
#
#   zkTxnLogToolkit.sh [-d | -r [-y] [-v] | -c -z ZXID] LOG

ZOOBINDIR=$(cd "$(dirname "$(readlink -f "$0" || echo "$0")")" && pwd)
. "$ZOOBINDIR/zkEnv.sh"
program=$(zk_program menagerie.js) || exit 1

exec "$NODE" "$program" toolkit zkTxnLogToolkit "$@"
