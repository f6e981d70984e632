#!/bin/sh
# Installs or updates a server from this folder. menagerie apply runs the steps at the end of this file.
# Without it, install Menagerie in /opt/menagerie on the host, and run this script there as root.
set -eu
cd "$(dirname "$0")"
export LC_ALL=C
umask 077

. ./parameters.sh
# The server's user may be unable to enter root's temporary directory.
[ "$system" = local ] || unset TMPDIR
. ./common.sh
if [ "$system" = local ]; then
  . ./local.sh
else
  . ./systemd.sh
fi
. ./lock.sh
. ./check.sh
. ./install.sh
. ./show.sh
. ./folder.sh

members=new must_restart=false discarded=$(printf '%s\n' "$@" | sed -n 's/^--discard=//p')
if has_data; then members=stored; fi
session=$$ run="install.sh, process $$"
for option; do
  case $option in
    --new-members) [ $members = new ] || members=new-unless-listed ;;
    --restart) must_restart=true ;;
    --session=*) session=${option#*=} ;;
    --run=*) run=${option#*=} ;;
    --probe=*) probe_id=${option#*=} ;;
  esac
done
[ $# -gt 0 ] || set -- all
case $1 in show | serves | version | check | *-probe) ;; *) take_lock ;; esac
case $1 in
  lock) print_change ;;
  record) record_change ;;
  version) version=$(in_service menagerie --version); echo "version: $version" ;;
  show) show ;;
  serves) if in_service zkServer --config "$config" status 2>&1 | grep -qE '^Mode: (leader|follower|observer)'; then echo "fact: serves"; fi ;;
  check)
    check
    [ "$origin" != backup ] || restore "$stage/zoo.cfg" --data-dir "$stage/.restored" --dry-run
    if needs_restart; then echo "fact: restart"; fi ;;
  write-probe | find-probe | remove-probe) probe_share "$1" "$probe_id" ;;
  certificates) check; install_certificates ;;
  install) check; install_all; restart ;;
  commit) commit ;;
  revert) revert ;;
  update-certs)
    require_latest_change
    check
    install_certificates
    # A server that was set up without revocation lists needs one restart.
    if differ zoo.cfg "$config/zoo.cfg"; then touch "$state/restart"; replace zoo.cfg; fi
    finish ;;
  all)
    require_no_edits
    require_latest_change
    check
    if [ "$origin" = empty ] && ! has_data; then ask_peers; fi
    install_all
    finish
    service start
    [ "$origin" != leader ] || has_data || echo "Server $id waits for the data of the ensemble. If there is no ensemble, run menagerie apply."
    echo "Server $id is running. Delete this copy of the folder, which contains its keys." ;;
  *) fail "Usage: sh $0" ;;
esac
# menagerie apply counts a step only if it prints this line.
[ "$session" = $$ ] || echo "end: $1"
