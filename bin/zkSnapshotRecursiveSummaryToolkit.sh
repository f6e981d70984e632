#!/usr/bin/env bash
# Prints the number of znodes and bytes in each subtree of a snapshot:
#
#   zkSnapshotRecursiveSummaryToolkit.sh SNAPSHOT PATH DEPTH

ZOOBINDIR=$(cd "$(dirname "$(readlink -f "$0" || echo "$0")")" && pwd)
. "$ZOOBINDIR/zkEnv.sh"
program=$(zk_program menagerie.js) || exit 1

exec "$NODE" "$program" toolkit zkSnapshotRecursiveSummaryToolkit "$@"
