#!/usr/bin/env bash
# Installs what is missing, then runs the quick tests. --slow runs the slow ones, and --help lists all flags.
source "$(dirname "${BASH_SOURCE[0]}")/install.sh"
exec node scripts/run-tests.ts "$@"
