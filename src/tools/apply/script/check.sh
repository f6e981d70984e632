# Compares and checks the new files.

keeps_members() {
  case $members in
    stored) grep -aqE "$membership" "$config/zoo.cfg" ;;
    # A running server may have stored the members since apply has read its files.
    new-unless-listed) contents "$(dynamic_file)" | grep -aq "^server[.]$id=" ;;
    new) false ;;
  esac 2>/dev/null
}
# Prints a new zoo.cfg with the members that the server has stored, unless it needs a new list.
with_members() {
  if keeps_members; then
    grep -avE "$membership" "$1"
    grep -aE "$membership" "$config/zoo.cfg"
  else cat "$1"; fi
}
essence() {
  [ -f "$1" ] || return 0
  case $1 in
    *zoo.cfg) grep -avE "$membership|^[[:space:]]*(#|$)" "$1" | sort -s -t = -k 1,1 | cksum ;;
    # The order of units and the wait for the clock matter only at a boot, when systemd reads them again.
    *.service) grep -avE '^[[:space:]]*(#|$|After=|ExecStartPre=.*time-sync[.]target)' "$1" | cksum ;;
    *) cksum <"$1" ;;
  esac
}
# Files that cannot be compared count as different.
differ() { ! first=$(essence "$1") || ! second=$(essence "$2") || [ "$first" != "$second" ]; }
# The server reloads its certificates, and reads these files only when it starts.
settings_files() { { for folder in . "$state/applied" "$state/new"; do files_in "$folder"; done; echo "$discarded"; } | grep -v / | sort -u; }
# An edit on the host may not be in effect yet, so the last installed version counts too.
needs_restart() {
  for file in $(settings_files); do
    if differ "$file" "$(live "$file")" || { [ -d "$state/applied" ] && differ "$file" "$state/applied/$file"; }; then return; fi
  done
  [ -e "$state/restart" ]
}

check_directories() {
  for directory in "$data" "$logs"; do
    if is_unmounted "$directory"; then fail "$target is not mounted."; fi
  done
  if [ -s "$data/myid" ]; then
    [ "$(tr -dc 0-9 <"$data/myid")" = $id ] || fail "$data belongs to server $(tr -dc 0-9 <"$data/myid"), but this is server $id."
  elif has_data; then fail "$data has no myid, but there are snapshots or logs. See menagerie recover."
  elif [ "$data" != "$config" ] && names_in "$data" | grep -qvxE 'lost[+]found|version-2|myid.*|[.].*'; then
    fail "$data is not empty."
  fi
}

# Checks a copy of the new files as the server's user, and changes nothing.
check() {
  check_directories
  problem=$(backup_problem)
  [ -z "$problem" ] || echo "warn: scheduled backups will fail: $problem."
  mkdir "$stage/tls" "$stage/quorum-tls" "$stage/.data"
  for file in $(files_in .); do cp "$file" "$stage/$file"; done
  with_members zoo.cfg >"$stage/zoo.cfg"
  for file in zoo.cfg java.env zookeeper-env.sh; do
    [ -f "$stage/$file" ] || continue
    if [ $file = zoo.cfg ]; then written=$config_written; else written=$config; fi
    names=$(files_in . | grep -vx zoo.cfg) from=$written to=$stage awk '
      BEGIN { count = split(ENVIRON["names"], names) }
      { for (n = 1; n <= count; n++) {
          path = ENVIRON["from"] "/" names[n]
          if ((at = index($0, path)) && substr($0, at + length(path), 1) !~ /[A-Za-z0-9._-]/)
            $0 = substr($0, 1, at - 1) ENVIRON["to"] substr($0, at + length(ENVIRON["from"]))
        }
        print }' "$stage/$file" >"$stage/.new"
    mv "$stage/.new" "$stage/$file"
  done
  echo $id >"$stage/.data/myid"
  # The directories of a new server do not exist yet, and a share may hang. Each line keeps its number.
  sed -e "s|^dataDir=.*|dataDir=$stage/.data|; s|^dataLogDir=|#|; s|^backup.to=/.*|backup.to=$stage/.backups|" "$stage/zoo.cfg" >"$stage/.new"
  mv "$stage/.new" "$stage/zoo.cfg"
  own -R "$stage"
  report=$(in_service menagerie check --config "$stage" 2>&1) || fail "$(printf '%s\n' "$report" | grep -v '^info: ' | sed "s|$stage/||g")"
  printf '%s\n' "$report" | grep -E '^warn: |is not an option' | sed "s|$stage/||g"
}
