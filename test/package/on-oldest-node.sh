#!/usr/bin/env bash
# Tests the packed package on the oldest Node that `engines` allows.
set -euo pipefail
cd "$(dirname "$0")/../.."

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
oldest=$(sed -n 's/.*"node": ">=\([0-9.]*\)".*/\1.0/p' package.json)
echo '{ "allowScripts": { "node": true } }' >"$work/package.json"
npm install --silent --prefix "$work" "node@$oldest"
"$work/node_modules/.bin/node" --version
PACKAGE_NODE_BIN=$work/node_modules/.bin npx ava test/journeys/package.test.ts test/package/package.test.ts
