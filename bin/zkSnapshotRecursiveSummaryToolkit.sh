#!/usr/bin/env bash
# Prints the number of znodes and bytes in each subtree of a snapshot:
#
#   zkSnapshotRecursiveSummaryToolkit.sh SNAPSHOT PATH DEPTH

# `sh` ignores the first line, and java.env may need bash.
[ -n "$BASH_VERSION" ] || exec bash "$0" "$@"
ZOOBINDIR=$(cd "$(dirname "$(readlink -f "$0" || echo "$0")")" && pwd)
. "$ZOOBINDIR/zkEnv.sh"
program=$(zk_program menagerie.js) || exit 1

exec "$NODE" "$program" toolkit zkSnapshotRecursiveSummaryToolkit "$@"
