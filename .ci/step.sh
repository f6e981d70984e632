# Runs the steps that .ci/run lists.
#
# A step leaves its files in OUTPUT: NAME.log, NAME.result with its exit code and its elapsed, user and system seconds,
# and for a suite NAME.json and NAME.cpu. In the full tier that folder is the record, and is named after the hash of the
# source tree. Steps share no file, so records from several machines are joined by copying them into one folder.

export CI=true TEST_TIER=ci
# Containers set no locale, and Java 17 then hashes and prints non-ASCII paths as question marks.
export LANG="${LANG:-C.UTF-8}"
# These variables make tests run fewer cases or another build, and such a result must not count for this source tree.
for variable in $(compgen -e); do
  case $variable in
    INTEROP_* | DRILL_* | SEED | *_SEED | *_SEEDS | ACTION_RUNS | APPLICATIONS | BACKUP_ZNODES | CONTRACT_SHARE | \
      FEED_MULTIS | FEED_READERS | HISTORY_WRITES | MENAGERIE_PLAIN_STREAMS | RECIPE_ROUNDS | RECIPES_CHECKOUT | \
      REPAIR_CUT_STEP | TEST_IO_THREADS) unset "$variable" ;;
  esac
done

OUTPUT=$PWD/.cache/ci
RECORDS=$PWD/.cache/ci-record
# Removes the rights to create namespaces, mounts and network devices, so that a step which has not declared them fails
# here as it would in an ordinary container. Without root or Linux there is nothing to remove.
CONFINE=(setpriv --bounding-set -sys_admin,-net_admin --inh-caps -sys_admin,-net_admin)
"${CONFINE[@]}" true 2> /dev/null || CONFINE=()

# `mode` is run, list or status. `tree` is the hash of the source tree if there is a record, and `passed` has the steps
# that need not run again. `waiting` has the preparations that no step has needed yet, and `counted` the steps that the
# summary shows.
mode=run tree= passed= named=() waiting=() counted=() running=
kind=check rights=confined count=1

full() { if [[ $TEST_TIER == full || ${#named[@]} != 0 ]]; then TEST_TIER=full "$@"; fi; }

privileged() { local rights=privileged && "$@"; }

parts() {
  if [[ $TEST_TIER == full ]]; then local count=$1; fi
  "${@:2}"
}

prepare() { local kind=prepare && check "$@"; }

# A review reads the reports of the other steps. It needs no preparation, and an earlier result of it does not count.
review() { local kind=review && check "$@"; }

suite() {
  local kind=suite part name shard=()
  # The tests start the same programs thousands of times, and this spares each start the compilation.
  local -x NODE_COMPILE_CACHE=$PWD/.cache/compiled
  for ((part = 1; part <= count; part++)); do
    name=$1
    if ((count > 1)); then name+=-$part shard=("--shard=$part/$count"); fi
    check "$name" "${@:2}" --reporter=default --reporter=json "--outputFile.json=$OUTPUT/$name.json" "${shard[@]}"
  done
}

check() {
  if [[ $mode == list ]]; then
    echo "$1 $kind $rights ${*:2}"
  elif ! is_selected "$1"; then
    if [[ $kind == prepare ]]; then waiting+=("${*@Q}"); fi
  elif [[ $kind == review ]]; then
    execute "$@"
  elif [[ $mode == status || " $passed " == *" $1 "* ]]; then
    counted+=("$1")
    if [[ $kind == prepare ]]; then waiting+=("${*@Q}"); fi
  else
    run_preparations
    execute "$@"
  fi
}

run_preparations() {
  local kind=prepare rights=confined words
  for words in "${waiting[@]}"; do eval "execute $words"; done
  waiting=()
}

is_selected() {
  local name
  for name in "${named[@]}"; do [[ $1- == "$name"-* ]] && return; done
  [[ ${#named[@]} == 0 ]]
}

execute() {
  local name=$1 files=$OUTPUT/$1 TIMEFORMAT='%0R %0U %0S' confine=() code times
  shift
  if [[ $rights == confined ]]; then confine=("${CONFINE[@]}"); fi
  [[ " ${counted[*]} " == *" $name "* ]] || counted+=("$name")
  rm -f "$files".{result,json,cpu}
  echo "== $name starts at $SECONDS s: $*"
  # The step has a process group of its own, so that an interrupt ends all that it has started. Its output goes to a
  # file, because a leftover process could keep a pipe open.
  set -m
  { time TEST_CPU_LOG=$files.cpu "${confine[@]}" "$@" > "$files.log" 2>&1; } 2> "$files.time" &
  set +m
  running=$name
  wait $!
  code=$? running= times=$(tail -n 1 "$files.time")
  rm "$files.time"
  cat "$files.log"
  echo "== $name ended with exit code $code"
  if [[ $tree && $(hash_tree) != "$tree" ]]; then
    echo "The source tree changed while $name ran, so its result does not count." | tee -a "$files.log"
    git status --short
    echo "changed $times $kind" > "$files.result"
    finish
  fi
  echo "$code $times $kind" > "$files.result"
  # A step that fails and then passes on the same tree needs an explanation, so the log of the failure stays.
  if [[ $tree && $code != 0 && $kind != review ]]; then cp "$files.log" "$files.failed-$(date -u +%Y%m%dT%H%M%SZ).log"; fi
  if [[ $kind == prepare && $code != 0 ]]; then finish; fi
}

# Prints git's hash of the working tree, with uncommitted changes and without ignored files.
hash_tree() (
  folder=$(mktemp -d)
  trap 'rm -r "$folder"' EXIT
  export GIT_INDEX_FILE=$folder/index
  git read-tree HEAD && git add --all && git write-tree
)

interrupt() {
  if [[ $running ]]; then
    kill -- -$!
    echo "interrupted 0 0 0 check" > "$OUTPUT/$running.result"
  else
    counted+=(interrupt)
  fi
  finish
}

finish() { exec node .ci/summary.mjs "$OUTPUT" "${counted[@]}"; }

usage() {
  echo "$1"
  echo "usage: .ci/run [--full] [--list] [STEP...], or .ci/run --status"
  exit 2
} >&2

main() {
  local argument known
  for argument; do
    case $argument in
      --full) TEST_TIER=full ;;
      --list) mode=list ;;
      --status)
        (($# == 1)) || usage "--status judges the whole full tier, and takes no other argument"
        mode=status TEST_TIER=full
        ;;
      *) named+=("$argument") ;;
    esac
  done
  known=$(mode=list && steps | cut -d ' ' -f 1)
  for argument in "${named[@]}"; do
    [[ $'\n'${known//$'\n'/$'-\n'}- == *$'\n'"$argument"-* ]] || usage "unknown step or option: $argument"
  done
  if [[ $mode == list ]]; then
    steps
    exit
  fi

  if [[ $TEST_TIER == full ]]; then
    tree=$(hash_tree) || exit 1
    OUTPUT=$RECORDS/$tree
    if [[ ${#named[@]} == 0 ]]; then passed=$(node .ci/passed.mjs "$OUTPUT" $known) || exit 1; fi
  else
    rm -rf "$OUTPUT"
  fi
  mkdir -p "$OUTPUT" || exit 1
  trap interrupt INT TERM HUP
  steps
  finish
}
