#!/usr/bin/env bash
# Prints the subtrees whose size differs between two snapshots:
#
#   zkSnapshotComparer.sh -l LEFT -r RIGHT -b BYTES -n NODES [-d] [-i]

# `sh` ignores the first line, and java.env may need bash.
[ -n "$BASH_VERSION" ] || exec bash "$0" "$@"
ZOOBINDIR=$(cd "$(dirname "$(readlink -f "$0" || echo "$0")")" && pwd)
. "$ZOOBINDIR/zkEnv.sh"
program=$(zk_program menagerie.js) || exit 1

exec "$NODE" "$program" toolkit zkSnapshotComparer "$@"
