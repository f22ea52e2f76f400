#!/usr/bin/env bash
# Writes the folder of the cluster again with the program of commit c184cbba. Keys, times and hashes differ each time.
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
root="$(cd "$here/../../.." && pwd)"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT

git clone --quiet "$root" "$work/juno"
git -C "$work/juno" checkout --quiet c184cbba
# Its packages are the same. Should they differ one day: npm ci there instead.
ln -s "$root/node_modules" "$work/juno/node_modules"
mkdir -p "$work/juno/test/upgrades/0.14"
cp "$here/make-folders.mjs" "$work/juno/test/upgrades/0.14/"
cd "$work/juno"
PATH="$root/node_modules/.bin:$PATH" node test/upgrades/0.14/make-folders.mjs "$here"
