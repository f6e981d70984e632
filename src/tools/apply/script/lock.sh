# Admits one run at a time. The lock names the shell of a connection, so it ends when that run does.

# The shell can outlive an operator's machine that has lost power.
lock_seconds=900

is_locked() {
  [ -f "$lock" ] || return
  locked_at=$(date -r "$lock" +%s) || fail "The time of $lock cannot be read."
  # A time far in the future comes from a wrong clock, and must not prolong the lock.
  age=$(($(date +%s) - locked_at))
  [ "${age#-}" -lt $lock_seconds ] || return
  read -r pid holder <"$lock" || return
  [ "$holder" != "$run" ] && kill -0 "$pid" 2>/dev/null && ! grep -qs '^State:.Z' "/proc/$pid/status"
}
# The shell of a killed run ends just after its last step.
stays_locked() { is_locked && sleep 2 && is_locked; }
take_lock() {
  if stays_locked; then fail "Another run is changing this host: $holder."; fi
  mkdir -p "$(dirname "$lock")"
  echo "$session $run" >"$lock.$$"
  mv "$lock.$$" "$lock"
}
record_change() {
  mkdir -p "$state"
  for file in change-time change.json; do
    cp ".$file" "$state/$file.new"
    sync "$state/$file.new"
    mv "$state/$file.new" "$state/$file"
  done
  sync "$state"
}
