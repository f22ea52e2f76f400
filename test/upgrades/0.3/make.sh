#!/usr/bin/env bash
# Writes the folders of the clusters again with the program of commit 54c0e1fe. Keys, times and hashes are others each time.
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
root="$(cd "$here/../../.." && pwd)"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT

git clone --quiet "$root" "$work/juno"
git -C "$work/juno" checkout --quiet 54c0e1fe
# Its packages are the same. Should they differ one day: npm ci there instead.
ln -s "$root/node_modules" "$work/juno/node_modules"
mkdir -p "$work/juno/test/upgrades/0.3"
cp -r "$here/make-folders.mjs" "$here/modules" "$work/juno/test/upgrades/0.3/"
cd "$work/juno"
PATH="$root/node_modules/.bin:$PATH" node test/upgrades/0.3/make-folders.mjs "$here"
