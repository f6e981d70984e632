# Reports the state of the host.

print_file() {
  if [ -f "$2" ] && [ "$(wc -c <"$2")" -le "$file_bytes_max" ]; then echo "file: $1 $(contents "$2" | base64 | tr -d '\n')"; fi
}
drop_ins() { names_in "$unit.d" | grep -xE '[A-Za-z0-9_-][A-Za-z0-9_.-]*[.]conf' | sed 's/^/zookeeper.service./'; }
print_change() {
  [ ! -f "$state/change.json" ] || echo "change: $(base64 <"$state/change.json" | tr -d '\n')"
}
show() {
  for file in $(cd "$config" 2>/dev/null && names_in -d -- * tls/* quorum-tls/* | grep -xE '[A-Za-z0-9_./-]+' | grep -v '^zoo[.]cfg[.]') zookeeper.service $(drop_ins); do
    print_file "live/$file" "$(live "$file")"
  done
  for version in applied new; do
    for file in $(files_in "$state/$version"); do print_file "$version/$file" "$state/$version/$file"; done
  done
  if [ -f "$config/zoo.cfg" ]; then
    print_file members "$(dynamic_file)"
    # The data may be where an edit has put it.
    has_data || data=$(value_in "$config/zoo.cfg" dataDir)
  fi
  print_change
  echo "time: $(date +%s)"
  if stays_locked; then echo "locked: $holder"; fi
  if has_data; then echo "fact: data"; fi
  if data_files | grep -qvE '^snapshot[.]0([.]|$)'; then echo "fact: txns"; fi
  if [ -e "$state/replaced" ] || [ -e "$state/restart" ]; then echo "fact: unfinished"; fi
}
