# Runs the steps that .ci/run lists.

export CI=true TEST_TIER=ci
# Containers set no locale, and Java 17 then hashes and prints non-ASCII paths as question marks.
export LANG="${LANG:-C.UTF-8}"

OUTPUT=$PWD/.cache/ci
# One line for each step that has run: its name, exit code, elapsed, user and system seconds, and Vitest's report.
RESULTS=$OUTPUT/results
# Removes the rights to create namespaces, mounts and network devices, so that a step which has not declared them fails
# here as it would in an ordinary container. Without root or Linux there is nothing to remove.
CONFINE=(setpriv --bounding-set -sys_admin,-net_admin --inh-caps -sys_admin,-net_admin)
"${CONFINE[@]}" true 2> /dev/null || CONFINE=()

named=() shard=() known=() report= is_listing= running=

full() { if [[ $is_listing || $TEST_TIER == full || ${#named[@]} != 0 ]]; then TEST_TIER=full "$@"; fi; }

unsharded() { if [[ ${#shard[@]} == 0 ]]; then "$@"; fi; }

privileged() {
  local CONFINE=()
  "$@"
}

prepare() { check "$@" || finish; }

suite() {
  local report=$OUTPUT/$1.json
  check "$@" --reporter=default --reporter=json "--outputFile.json=$report" "${shard[@]}"
}

check() {
  local name=$1 log=$OUTPUT/$1.log TIMEFORMAT='%0R %0U %0S' code
  shift
  if [[ $is_listing ]]; then known+=("$name") && return; fi
  if [[ ${#named[@]} != 0 && " ${named[*]} " != *" $name "* ]]; then return; fi
  rm -f "$OUTPUT/$name".{json,cpu}
  echo "== $name starts at $SECONDS s: $*"
  # The step has a process group of its own, so that an interrupt ends all that it has started. Its output goes to a
  # file, because a leftover process could keep a pipe open.
  set -m
  { time TEST_CPU_LOG=$OUTPUT/$name.cpu "${CONFINE[@]}" "$@" > "$log" 2>&1; } 2> "$OUTPUT/time" &
  set +m
  running=$name
  wait $!
  code=$? running=
  cat "$log"
  echo "== $name ended with exit code $code"
  echo "$name $code $(tail -n 1 "$OUTPUT/time") $report" >> "$RESULTS"
  return $code
}

interrupt() {
  [[ $running ]] && kill -- -$!
  echo "${running:-run} interrupted 0 0 0" >> "$RESULTS"
  finish
}

finish() { exec node .ci/summary.mjs "$RESULTS"; }

main() {
  is_listing=yes && steps && is_listing=
  for argument; do
    if [[ $argument == --full ]]; then TEST_TIER=full
    elif [[ $argument == --shard=* ]]; then shard=("$argument")
    elif [[ $argument != *" "* && " ${known[*]} " == *" $argument "* ]]; then named+=("$argument")
    else
      echo "unknown step or option: $argument"
      echo "usage: .ci/run [--full] [--shard=I/N] [STEP...]"
      echo "steps: ${known[*]}"
      exit 2
    fi >&2
  done
  mkdir -p "$OUTPUT" && : > "$RESULTS" || exit 1
  trap interrupt INT TERM HUP
  steps
  finish
}
