#!/usr/bin/env bash
# Installs what is missing, then runs types, lint and the quick tests. --slow runs the other tests, and --help lists all flags.
source "$(dirname "${BASH_SOURCE[0]}")/install.sh"
exec node scripts/run-tests.ts "$@"
