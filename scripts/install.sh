#!/usr/bin/env bash
# Installs what is missing in a checkout: the packages of the lockfile, and Node.js 26 if the machine's own is older. Any Node.js
# from 18 on with its npm is enough to begin with. Sourced by the other scripts; leaves a new enough Node.js first in PATH.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# As in `engines` of package.json.
major_min=26
programs="$PWD/node_modules/.bin"
# npm's scripts begin with this folder in PATH, where the link of an earlier run would hide the machine's Node.js.
PATH=${PATH//"$programs:"/}

stop() {
  echo "$1" >&2
  exit 1
}

# Prints the file of this Node.js, if it runs and is new enough.
supported_file() {
  "$1" -e "Number.parseInt(process.versions.node, 10) >= $major_min ? console.log(process.execPath) : process.exit(1)" 2>/dev/null
}

# Each platform's package is published separately, and some lack a release for weeks. So this takes the newest that there is.
download_node() {
  local platform package downloaded error
  platform=$(node -p '`${process.platform}-${process.arch}`')
  case "$platform" in darwin-arm64) package="node-bin-$platform" ;; *) package="node-$platform" ;; esac
  downloaded=".node/node_modules/$package/bin/node"
  if runtime=$(supported_file "$downloaded"); then return; fi

  local needed="Juno needs Node.js $major_min or newer, and this machine has $(node --version)."
  local remedy="Install it from https://nodejs.org or with your package manager"
  if [ -t 2 ]; then echo "Downloading Node.js $major_min (once) ..." >&2; fi
  error=$(npm install --prefix .node --no-save --ignore-scripts --no-audit --no-fund --loglevel=error "$package@$major_min" 2>&1) ||
    stop "$needed npm could not download it (${error%%$'\n'*}). $remedy."
  if ! runtime=$(supported_file "$downloaded"); then
    error=$("$downloaded" --version 2>&1) || true
    case "$error" in *libatomic.so*) remedy="Install libatomic1 (Debian, Ubuntu) or libatomic (Fedora)" ;; esac
    error=${error%%$'\n'*}
    stop "$needed The downloaded one cannot run here (${error##*bin/node: }). $remedy."
  fi
  echo "$needed It has downloaded $("$runtime" --version) into $PWD/.node." >&2
}

# npm's scripts and `npx node` find Node.js through this link.
link_node() {
  [ "$programs/node" -ef "$runtime" ] || { mkdir -p "$programs" && ln -sf "$runtime" "$programs/node"; }
}

install_packages() {
  npm ci --ignore-scripts --no-audit --no-fund --loglevel=error && link_node && npm run --silent prepare
}

command -v npm >/dev/null && command -v node >/dev/null ||
  stop "Juno needs Node.js with npm. Install version $major_min or newer from https://nodejs.org, or any from 18 on with your package manager."
runtime=$(supported_file node) || download_node

# Written by scripts/build-package.mjs, which npm runs at the end of every install.
mark=node_modules/.juno-installed
if cmp -s package-lock.json "$mark"; then
  # Another user's checkout may be read-only. The machine's own Node.js also works without the link.
  if [ -w "$programs" ]; then link_node; fi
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
    stop "The packages could not be installed: the lines above say why."
  fi
  [ -z "$old" ] || rm -rf "$old"
fi
export PATH="$programs:$PATH"
# Compiled sources are kept: each process of a cluster then starts in half the processor time.
export NODE_COMPILE_CACHE="${NODE_COMPILE_CACHE:-$PWD/node_modules/.cache/compiled}"
