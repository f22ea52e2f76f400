#!/usr/bin/env bash
# Installs what is missing in a checkout: the packages of the lockfile, with a current Node.js among them. Any Node.js from 18
# on with its npm is enough to begin with. Sourced by the other scripts; leaves the new Node.js first in PATH.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

if ! command -v npm >/dev/null; then
  echo "Juno needs Node.js 18 or newer with npm; install it (Debian: apt-get install nodejs npm) and run this again." >&2
  exit 1
fi

pinned=node_modules/node/bin/node
# npm's scripts and npx also find Node.js through this link.
link=node_modules/.bin/node

# True if this Node.js runs, and is as new as `engines` of package.json demands.
is_supported() {
  "$1" -e 'process.exit(Number.parseInt(process.versions.node, 10) >= 26 ? 0 : 1)' 2>/dev/null
}

# Links the machine's own Node.js if it is new enough.
link_own_node() {
  mkdir -p node_modules/.bin && rm -f "$link" && hash -r
  is_supported node && ln -sf "$(node -p process.execPath)" "$link"
}

choose_node() {
  local error advice=""
  if error=$("$pinned" --version 2>&1); then
    [ "$link" -ef "$pinned" ] || ln -sf ../node/bin/node "$link"
    return
  fi
  case "$error" in *libatomic.so*) advice=" To use it, install libatomic1 (Debian, Ubuntu) or libatomic (Fedora)." ;; esac
  if is_supported "$link" || link_own_node; then
    error=${error%%$'\n'*}
    echo "Using Node.js $("$link" --version), since the pinned version cannot run here (${error##*bin/node: }).$advice" >&2
    return
  fi
  echo "$error" >&2
  if [ -e "$pinned" ]; then
    echo "The pinned Node.js cannot run on this system.$advice Juno also runs on your system's own Node.js, from version 26 on." >&2
  else
    echo "The pinned Node.js is not installed. npm downloads it in an install script; to allow that, set npm_config_ignore_scripts=false, delete node_modules, and run this again." >&2
  fi
  return 1
}

# Packages' scripts would run on the pinned Node.js before it is checked. Only the one that downloads Node.js is needed.
install_packages() {
  npm ci --ignore-scripts --no-audit --no-fund --loglevel=error &&
    npm rebuild node --loglevel=error >/dev/null &&
    choose_node &&
    npm run --silent prepare
}

# Written by scripts/build-package.mjs, which npm runs at the end of every install.
mark=node_modules/.juno-installed
if cmp -s package-lock.json "$mark"; then
  choose_node || exit 1
else
  echo "Installing packages (once) ..." >&2
  # npm ci begins by deleting node_modules: keep an installation that works until there is a new one.
  old=""
  if [ -d node_modules ]; then
    old="node_modules.old-$$"
    mv node_modules "$old"
  fi
  if ! install_packages >&2; then
    if [ -n "$old" ]; then
      rm -rf node_modules
      mv "$old" node_modules
    fi
    echo "The packages could not be installed: the lines above say why." >&2
    exit 1
  fi
  [ -z "$old" ] || rm -rf "$old"
fi
export PATH="$PWD/node_modules/.bin:$PATH"
# Compiled sources are kept: each process of a cluster then starts in half the processor time.
export NODE_COMPILE_CACHE="${NODE_COMPILE_CACHE:-$PWD/node_modules/.cache/compiled}"
