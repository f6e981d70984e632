# An installation from a host's folder.

# Without menagerie apply, nothing compares the files with those on the host or watches the ensemble.
require_no_edits() {
  [ -f "$config/zoo.cfg" ] || ! has_data || fail "$data has data already, and nothing was changed. Run menagerie apply."
  for file in $(settings_files); do
    path=$(live "$file")
    if [ -e "$path" ] && differ "$file" "$path"; then fail "$path exists already, and nothing was changed. Run menagerie apply."; fi
  done
}
require_latest_change() {
  [ ! -s "$state/change-time" ] || [ "$(cat "$state/change-time")" -le "$seen_change" ] ||
    fail "This host has a later change than these files, and nothing was changed. Run menagerie apply."
}
# A folder cannot know whether it has been installed before.
ask_peers() {
  if [ -e "$data/version-2/awaiting-leader" ] && [ -s "$data/myid" ]; then origin=leader
  elif [ -n "$peers" ]; then
    origin=$(
      PATH=/opt/menagerie/bin:$service_path:$PATH
      menagerie status --json --server "$peers" --admin "$admin_urls" --ca tls/truststore.pem --cert tls/keystore.pem 2>/dev/null |
        menagerie apply --print-origin
    ) || fail "Cannot tell whether the ensemble exists. Install the release that wrote this folder, or run menagerie apply."
  fi
}
finish() {
  restart || { [ ! -f "$state/old/zoo.cfg" ] || revert; fail "Server $id did not start."; }
  commit
}
