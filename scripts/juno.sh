#!/usr/bin/env bash
# The juno command in a checkout, from any folder: installs what is missing, then runs it with its arguments.
here="$PWD"
source "$(dirname "${BASH_SOURCE[0]}")/install.sh"
entry="$PWD/cli/juno.ts"
cd "$here"
# Hints then name the command as the user has typed it.
export juno_script="$0"
exec node "$entry" "$@"
