#!/usr/bin/env bash
# Makes an empty data directory:
#
#   zkServer-initialize.sh [--config <conf-dir>] [--configfile=FILE] [--myid=N] [--force]

# `sh` ignores the first line, and java.env may need bash.
[ -n "$BASH_VERSION" ] || exec bash "$0" "$@"
ZOOBINDIR=$(cd "$(dirname "$(readlink -f "$0" || echo "$0")")" && pwd)
. "$ZOOBINDIR/zkEnv.sh"
program=$(zk_program menagerie.js) || exit 1

export ZOOSCRIPT=$0
exec "$NODE" "$program" initialize "$@"
