#!/usr/bin/env bash
# Installs what is missing, then runs the quick tests. --help lists the other tiers.
source "$(dirname "${BASH_SOURCE[0]}")/install.sh"
exec node scripts/run-tests.ts "$@"
