# Gives the first server of a new release the data of a backup. The others then join it.
. /chart/common.sh
end_on_sigterm "$@"

[[ $POD_NAME == *-0 ]] || exit 0
if [ ! -e /data/restoring ]; then
  # A server has run on this volume.
  [ ! -e /data/myid ] || exit 0
  if [ -z "$BOOTSTRAP_UNTIL" ] || (($(date +%s) >= $(date -d "$BOOTSTRAP_UNTIL" +%s))); then
    echo "Not restoring, because bootstrapMinutes have passed since the installation."
    exit 0
  fi
fi

check_volumes
# A restore beside a running ensemble would create a second one.
seeds=$(node /chart/other-seeds.mjs)
discard_unfinished_restore
if [ "$seeds" = new ]; then
  write_server_files
  umask 007
  touch /data/restoring
  sync /data
  options=("--$RESTORE_SESSIONS-sessions")
  [ -z "${LOG_VOLUME:-}" ] || options+=(--data-log-dir "$LOG_VOLUME")
  [ -z "$RESTORE_AT" ] || options+=(--at "$RESTORE_AT")
  [ -z "$RESTORE_BRANCH" ] || options+=(--branch "$RESTORE_BRANCH")
  [ -z "$RESTORE_ENDPOINT" ] || options+=(--s3-endpoint "$RESTORE_ENDPOINT")
  [ ! -d /secrets/restore ] || options+=(--password-file /secrets/restore/password)
  menagerie restore "$RESTORE_FROM" --data-dir /data "${options[@]}"
  echo 1 >/data/myid
  options=(--keep 1 --force-new-cluster --yes)
  [ "$RESTORE_SESSIONS" = end ] || options+=(--keep-sessions)
  menagerie recover /conf/zoo.cfg "${options[@]}"
  sync /data/myid
else
  echo "Not restoring, because the other servers know an ensemble."
fi
rm -f /data/restoring
sync /data
