#!/usr/bin/env bash
# Starts, stops and questions a server:
#
#   zkServer.sh [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|print-cmd} [cfgfile]
#
# Everything that has to read the configuration happens in the program, so that it is read in one way only.

# `sh` ignores the first line, and java.env may need bash.
[ -n "$BASH_VERSION" ] || exec bash "$0" "$@"
ZOOSCRIPT=$0
export ZOOSCRIPT
ZOOBINDIR=$(cd "$(dirname "$(readlink -f "$0" || echo "$0")")" && pwd)
. "$ZOOBINDIR/zkEnv.sh"
program=$(zk_program zk-server.js) || exit 1

if [ "$1" = start-foreground ]; then
  if [ -n "$ZK_SERVER_HEAP" ]; then
    export NODE_OPTIONS="$NODE_OPTIONS --max-old-space-size=$ZK_SERVER_HEAP"
  fi
  # Node.js forgets that a signal was ignored, as by nohup. A child shell inherits that, and then survives the signal.
  MENAGERIE_SIGHUP=$( ("$BASH" -c 'kill -HUP $$; echo ignore' || echo stop) 2>/dev/null)
  export MENAGERIE_SIGHUP
  # Watchdogs look for Apache's main class in the process list, followed by the configuration file.
  config=${2:-${ZOOCFG:-zoo.cfg}}
  [[ $config = */* ]] || config=$ZOOCFGDIR/$config
  set -- start-foreground "$config" org.apache.zookeeper.server.quorum.QuorumPeerMain "$config"
  if [ -n "$ZOO_NOEXEC" ]; then
    "$NODE" "$program" "$@"
    exit $?
  fi
fi
exec "$NODE" "$program" "$@"
