#!/usr/bin/env bash
# Prints the znodes and sessions of a snapshot:
#
#   zkSnapShotToolkit.sh [-d | -json] SNAPSHOT

# `sh` ignores the first line, and java.env may need bash.
[ -n "$BASH_VERSION" ] || exec bash "$0" "$@"
ZOOBINDIR=$(cd "$(dirname "$(readlink -f "$0" || echo "$0")")" && pwd)
. "$ZOOBINDIR/zkEnv.sh"
program=$(zk_program menagerie.js) || exit 1

exec "$NODE" "$program" toolkit zkSnapShotToolkit "$@"
