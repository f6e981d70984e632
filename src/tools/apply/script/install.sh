# Installs the new files, and keeps the old ones until the commit.

# Replaces a live file atomically with the one in a folder, or removes it if that folder has none.
put() {
  path=$(live "$2")
  if [ ! -f "$1/$2" ]; then rm -f "$path"; return; fi
  cmp -s "$1/$2" "$path" && as_server test -r "$path" && return
  # shellcheck disable=SC2016 # The inner shell expands it.
  write='rm -f "$1.new" && cat >"$1.new" && chmod $2 "$1.new" && sync "$1.new" && mv "$1.new" "$1"'
  case $2 in
    zookeeper.service) sh -c "$write" - "$path" 644 <"$1/$2" ;;
    # A drop-in may have credentials.
    zookeeper.service.*.conf) [ -d "$unit.d" ] || mkdir -m 755 "$unit.d"; cmp -s "$1/$2" "$path" || sh -c "$write" - "$path" 600 <"$1/$2" ;;
    zoo.cfg)
      with_members "$1/$2" >"$state/merged"
      # A running server does not store the same members twice.
      if dynamic_file >/dev/null && ! grep -aq '^[[:space:]]*dynamicConfigFile' "$state/merged"; then touch "$state/restart"; fi
      # The server writes this file too, so a needless write could undo its change.
      { cmp -s "$state/merged" "$path" && as_server test -r "$path"; } || as_server sh -c "$write" - "$path" 600 <"$state/merged"
      rm "$state/merged" ;;
    *) as_server sh -c "$write" - "$path" 600 <"$1/$2" ;;
  esac
}
# Takes a list of names. After an interruption, the old version of a file is still the one from before the first attempt.
replace() {
  mkdir -p "$state/old/tls" "$state/old/quorum-tls" "$state/new"
  touch "$state/replaced"
  for file in $1; do
    if ! grep -qxF "$file" "$state/replaced"; then
      rm -f "$state/old/$file"
      [ ! -f "$(live "$file")" ] || { contents "$(live "$file")" >"$state/old/$file"; sync "$state/old/$file"; }
      echo "$file" >>"$state/replaced"
    fi
    put . "$file"
  done
}
make_directory() { [ -d "$1" ] || (umask 022 && mkdir -p "$1" && chmod 750 "$1"); own "$1/"; }
restart() {
  if [ -e "$state/restart" ]; then service restart || return; fi
  rm -f "$state/restart"
}

# Restores the newest backup with the password that a zoo.cfg names, and prints its point in time.
restore() {
  password=$(value_in "$1" backup.passwordFile)
  shift
  [ -z "$password" ] || set -- "$@" --password-file "$password"
  [ -z "$(setting backup.s3.endpoint)" ] || set -- "$@" --s3-endpoint "$(setting backup.s3.endpoint)"
  [ -z "$restore_branch" ] || set -- "$@" --branch "$restore_branch"
  # The outcome is part of the report, because all hosts must agree on it.
  sessions=
  [ "$restore_sessions" != end ] || sessions=" Its sessions end."
  set -- "$@" "--$restore_sessions-sessions"
  report=$(in_service menagerie restore "${restore_from:-$backups}" "$@" 2>"$stage/.notes") || fail "$(cat "$stage/.notes")"
  sed -n '/you can also restore/s/^/warn: /p' "$stage/.notes"
  printf '%s\n' "$report" | sed -n "1s/.*/restored: &$sessions/p" || true
}

# myid comes last, because a server does not start without it.
prepare_data() {
  marker=$data/version-2/awaiting-leader
  if has_data || { [ "$origin" = leader ] && [ -e "$marker" ] && [ -s "$data/myid" ]; }; then return; fi
  touch "$state/restart"
  service stop 2>/dev/null || true
  rm -f "$data/myid"
  make_directory "$data"
  make_directory "$logs"
  as_server mkdir -p "$data/version-2"
  as_server touch "$marker"
  sync "$data/version-2"
  if [ "$origin" = backup ]; then
    rm -rf "$data/.restored"
    restore zoo.cfg --data-dir "$data/.restored"
  fi
  # shellcheck disable=SC2016 # The inner shell expands it.
  echo $id | as_server sh -c 'cat >"$1" && sync "$1"' - "$data/myid"
  case $origin in
    empty) rm "$marker" ;;
    backup) mv "$data/version-2" "$data/version-2.unused.$$"; mv "$data/.restored/version-2" "$data"; rm -r "$data/.restored"
      rm "$data/version-2.unused.$$/awaiting-leader"; rmdir "$data/version-2.unused.$$" 2>/dev/null || true ;;
  esac
}

# Existing backups need their password, whatever becomes of the settings.
keep_backup_password() {
  [ -f "$config/zoo.cfg" ] || return 0
  password=$(value_in "$config/zoo.cfg" backup.passwordFile)
  [ -n "$password" ] && as_server test -r "$password" || return 0
  mkdir -p "$state/backup-passwords"
  as_server cat "$password" >"$state/password.new"
  sync "$state/password.new"
  mv "$state/password.new" "$state/backup-passwords/$(cksum <"$state/password.new" | tr ' ' -)"
  sync "$state/backup-passwords"
}

install_certificates() {
  for directory in tls quorum-tls; do as_server mkdir -p "$config/$directory"; done
  replace "$(files_in . | grep /)"
}
install_all() {
  add_user
  make_directory "$config"
  mkdir -p "$state"
  [ -n "$problem" ] || prepare_backups || echo "warn: scheduled backups will fail: $backups cannot be created."
  if [ "$must_restart" = true ] || needs_restart; then touch "$state/restart"; fi
  keep_backup_password
  # The certificates of an interrupted run are in use by now. Reverting them could bring back a retired CA.
  if [ -f "$state/replaced" ]; then
    sed '\|/|d' "$state/replaced" >"$state/replaced.new"
    mv "$state/replaced.new" "$state/replaced"
  fi
  install_certificates
  changed=$(settings_files)
  rm -f "$state"/new/*
  for file in $(files_in . | grep -v /); do cp "$file" "$state/new/"; done
  replace "$changed"
  prepare_data
}
commit() {
  if [ -f "$state/new/zoo.cfg" ]; then rm -rf "$state/applied"; mv "$state/new" "$state/applied"; fi
  rm -rf "$state/replaced" "$state/old" "$state/new"
}
revert() {
  [ -f "$state/replaced" ] || return 0
  recent_log 2>/dev/null | sed 's/^/log: /' || true
  members=stored
  replaced=$(cat "$state/replaced")
  for file in $(echo "$replaced" | grep -v /); do
    if differ "$state/old/$file" "$(live "$file")"; then touch "$state/restart"; fi
  done
  for file in $replaced; do put "$state/old" "$file"; done
  rm -rf "$state/replaced" "$state/old" "$state/new"
  restart
}
