#!/usr/bin/env bash
# Prints the znodes and sessions of a snapshot:
#
#   zkSnapShotToolkit.sh [-d | -json] SNAPSHOT

ZOOBINDIR=$(cd "$(dirname "$(readlink -f "$0" || echo "$0")")" && pwd)
. "$ZOOBINDIR/zkEnv.sh"
program=$(zk_program menagerie.js) || exit 1

exec "$NODE" "$program" toolkit zkSnapShotToolkit "$@"
