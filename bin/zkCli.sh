#!/usr/bin/env bash
# The shell:
#
#   zkCli.sh [--config <conf-dir>] [-server host:port[,...][/chroot]] [-timeout ms] [-r] [command [args...]]

# `sh` ignores the first line, and java.env may need bash.
[ -n "$BASH_VERSION" ] || exec bash "$0" "$@"
ZOOBINDIR=$(cd "$(dirname "$(readlink -f "$0" || echo "$0")")" && pwd)
. "$ZOOBINDIR/zkEnv.sh"
program=$(zk_program zk-cli.cjs) || exit 1

exec "$NODE" "$program" "$@"
