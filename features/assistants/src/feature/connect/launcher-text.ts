// The script through which clients and git start Myelin. It looks for Node.js and for Myelin at each
// start, so that the files which name it stay right when either is upgraded or moved. Pure.
// It calls no other program and never looks into the working folder, which may be a stranger's.

import { shellWord } from '@myelin/base'
import type { OwnProgram } from '@myelin/command'

export interface LauncherPlan {
  /** By links that outlast an upgrade, where there are any. */
  readonly lasting: OwnProgram
  /** By the files themselves. */
  readonly real: OwnProgram
  /** The major version of the Node.js that is known to run this Myelin. */
  readonly nodeMajor: number
}

const header = `#!/bin/sh
# Written by Myelin. Coding agents and commit hooks start it through this file.

# Sets $found to the first program of a name on PATH that passes a test.
search() {
  rest=$PATH:
  while [ -n "$rest" ]; do
    found=\${rest%%:*}/$1 rest=\${rest#*:}
    case \${found%/*} in /*) "$2" "$found" && return ;; esac
  done
  return 1
}
runs() { [ -f "$1" ] && [ -x "$1" ]; }
`

const footer = `search myelin runs && exec "$found" "$@"
echo 'myelin: Myelin or its Node.js has been moved or removed; install it, then run: myelin connect' >&2
exit 127
`

export function launcherText({ lasting, real, nodeMajor }: LauncherPlan): string {
  const programs = placesOf(lasting.program, real.program)
  const [script, realScript] = [lasting.words.at(-1), real.words.at(-1)]
  if (script === undefined || realScript === undefined)
    return `${header}
for program in ${programs}; do
  runs "$program" && exec "$program" "$@"
done
${footer}`
  const flags = lasting.words.slice(0, -1).map((word) => `${shellWord(word)} `)
  return `${header}suits() {
  runs "$1" && version=$("$1" --version 2>/dev/null </dev/null) && version=\${version#v} &&
    [ "\${version%%.*}" -ge ${nodeMajor} ] 2>/dev/null
}

node=
for found in ${programs}; do
  suits "$found" && node=$found && break
done
# An older Node.js may do as well. If not, Myelin says which one it needs.
[ -n "$node" ] || { { search node suits || search node runs; } && node=$found; }
if [ -n "$node" ]; then
  for script in ${placesOf(script, realScript)}; do
    [ -f "$script" ] && exec "$node" ${flags.join('')}"$script" "$@"
  done
  search myelin runs && PATH=\${node%/*}:$PATH && exec "$found" "$@"
fi
${footer}`
}

/** The link, the file, and a pattern for the same file in other versions, as nvm and asdf keep them. */
function placesOf(link: string, real: string): string {
  const [, above, below] = /^(.*\/)v?\d+\.\d+\.\d+[^/]*(\/.*)$/.exec(real) ?? []
  const others = above && below ? [`${shellWord(above)}*${shellWord(below)}`] : []
  return [...new Set([link, real].map(shellWord)), ...others].join(' ')
}
