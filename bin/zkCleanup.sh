#!/usr/bin/env bash
# Deletes old snapshots and logs:
#
#   zkCleanup.sh [--config <conf-dir>] -n COUNT          with the directories of the configuration
#   zkCleanup.sh dataLogDir [snapDir] -n COUNT           where there is no configuration

# `sh` ignores the first line, and java.env may need bash.
[ -n "$BASH_VERSION" ] || exec bash "$0" "$@"
ZOOBINDIR=$(cd "$(dirname "$(readlink -f "$0" || echo "$0")")" && pwd)
. "$ZOOBINDIR/zkEnv.sh"
program=$(zk_program menagerie.js) || exit 1

export ZOOSCRIPT=$0
exec "$NODE" "$program" purge "$@"
