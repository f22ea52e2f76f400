#!/usr/bin/env bash
# Juno's demo: a cluster of four processes, three acts, and then the prompt is yours.
#
#   ./scripts/demo.sh           the acts; on a terminal it then opens the prompt, else it stops the cluster and ends
#   ./scripts/demo.sh --tmux    four nodes and the prompt in panes of tmux, as the old demo laid them out; you play
#   --layout spread             a thread for each actor; also single, packed, or auto (the default), which follows the processors
#
# Environment: JUNO_DEMO_NODES (4), JUNO_DEMO_SIZES ("1000 5000"). The ledgers lie in a temporary folder, removed at the end.
source "$(dirname "${BASH_SOURCE[0]}")/install.sh"

usage() { sed -n '2,8s/^# \{0,1\}//p' "${BASH_SOURCE[0]}"; }
panes=""
layout="${JUNO_THREADS_LAYOUT:-auto}"
while [ $# -gt 0 ]; do
  case "$1" in
    --tmux) panes=yes ;;
    --layout=*) layout="${1#*=}" ;;
    --layout) layout="${2:-}"; [ $# -eq 1 ] || shift ;;
    --help) usage; exit 0 ;;
    *) usage; exit 2 ;;
  esac
  shift
done
case "$layout" in
  auto | single | packed | spread) ;;
  *) echo "--layout must be auto, single, packed or spread" >&2; exit 2 ;;
esac

nodes="${JUNO_DEMO_NODES:-4}"
scale="${JUNO_CONSENSUS_TIMEOUT_SCALE:-1}"
read -r -a sizes <<<"${JUNO_DEMO_SIZES:-1000 5000}"
home=$(mktemp -d "${TMPDIR:-/tmp}/juno-demo-XXXXXX")
dir="$home/cluster"
cluster=""
session=""
finish() {
  local status=$?
  trap - EXIT
  # Also where the window is closed: the nodes live in the session's panes.
  if [ -n "$session" ]; then tmux kill-session -t "$session" 2>/dev/null || true; fi
  if [ -n "$cluster" ]; then
    kill -TERM "$cluster" 2>/dev/null || true
    wait "$cluster" || status=$?
  fi
  rm -rf "$home"
  exit "$status"
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

juno() { node cli/juno.ts "$@"; }

if [ -n "$panes" ]; then
  command -v tmux >/dev/null || { echo "tmux is not installed (Debian: apt-get install tmux), or run ./scripts/demo.sh without --tmux" >&2; exit 1; }
  juno init --nodes "$nodes" --dir "$dir" --base-port 0 --layout "$layout" >/dev/null
  session="juno-$$"
  trap 'exit 129' HUP
  run="PATH=$(printf %q "$PATH") node cli/juno.ts"
  # The prompt on the left, the nodes below each other on the right.
  tmux new-session -d -s "$session" -x "${COLUMNS:-160}" -y "${LINES:-48}" "$run repl --dir $dir; tmux kill-session -t $session"
  tmux split-window -h -t "$session:0.0" "$run start --config $dir/node0/config.toml"
  for ((i = 1; i < nodes; i++)); do
    tmux split-window -v -t "$session:0.$i" "$run start --config $dir/node$i/config.toml"
    tmux select-layout -t "$session:0" main-vertical >/dev/null
  done
  tmux select-layout -t "$session:0" main-vertical >/dev/null
  tmux select-pane -t "$session:0.0"
  if [ -t 0 ] && [ -t 1 ]; then
    if [ -n "${TMUX:-}" ]; then tmux switch-client -t "$session"; else tmux attach -t "$session"; fi
  else
    echo "$session"
  fi
  while tmux has-session -t "$session" 2>/dev/null; do sleep 0.5; done
  exit 0
fi

say() { printf '\n\033[1m%s\033[0m\n' "$*"; }
[ -t 1 ] && [ -z "${NO_COLOR:-}" ] || say() { printf '\n%s\n' "$*"; }

# What it types is shown with the answers.
act() { printf '%s\n' "$@" | juno repl --dir "$dir"; }

say "Starting $nodes nodes, each a process of its own, under $dir"
node cli/juno.ts up -n "$nodes" --dir "$dir" --base-port 0 --layout "$layout" --no-gateway >"$home/up.log" 2>&1 &
cluster=$!
for ((i = 0; ; i++)); do
  if grep -q 'Layout ' "$home/up.log" && juno status --dir "$dir" -o json 2>/dev/null | grep -q '"role": *"leader"'; then break; fi
  if ! kill -0 "$cluster" 2>/dev/null || [ "$i" -ge $((120 * scale)) ]; then
    echo "The cluster did not elect a leader; its log:" >&2
    cat "$home/up.log" >&2
    exit 1
  fi
  sleep 0.5
done
grep -o 'Layout .*' "$home/up.log"
juno status --dir "$dir"

say "Act 1. Two accounts, and a transfer between them"
act "CreateAccount Acct1" "CreateAccount Acct2" "AdjustAccount Acct1 100000%1" "ObserveAccounts" \
  "transfer(Acct1->Acct2, 1%1)" "ObserveAccounts"

printf '\nWarming the nodes up for ten seconds at most, with transfers that cancel out\n'
node scripts/warm-up-demo.ts "$dir"

say "Act 2. Client batching: many commands in one message, each signed on its own"
act "${sizes[@]/#/batch test:}"

say "Act 3. Leader batching: many messages with one command each, which the leader batches as they come"
act "${sizes[@]/#/many test:}"

# True if the input has a line for each node, and all are equal.
all_equal() { [ "$(uniq -c | awk '{ print $1 }')" = "$nodes" ]; }

# Nodes differ for a moment while an entry is being committed. The columns are COMMIT, APPLIED and LOG HASH.
for ((i = 0; ; i++)); do
  table=$(juno status --dir "$dir")
  if awk '/^node/ { print $5, $7, $8 }' <<<"$table" | all_equal &&
    juno status --dir "$dir" -o json | grep -oE '"stateHash": *"[^"]+"' | all_equal; then break; fi
  if [ "$i" -ge $((60 * scale)) ]; then
    printf 'The nodes have not reached the same log and state:\n%s\n' "$table" >&2
    exit 1
  fi
  sleep 0.5
done
say "Every node has the same log and the same state"
# Without the later columns, which would not fit a narrow terminal.
awk 'NR == 1 { width = index($0, "LOG HASH") + 7 } { print substr($0, 1, width) }' <<<"$table"

if [ -t 0 ] && [ -t 1 ]; then
  say "The prompt is yours: 'help' lists the commands, Ctrl-D ends the demo and stops the cluster"
  juno repl --dir "$dir" || true
fi
say "Stopping the cluster"
