// Ends the commands of a process that was killed. The guard is a shell, which takes almost no
// memory and needs no file of Myelin. It finds descendants by the rules of process-tree.ts, and
// without /proc only the process groups.

import { type ChildProcess, spawn } from 'node:child_process'
import { hasProc, markDescriptor } from './process-tree.ts'

/** Each line of its input lists the commands. The input ends with this process, also after a KILL. */
const script = `trap '' INT TERM HUP
left=$1; has_proc=$2; roots=; known=
while read -r line; do roots=\${line%:*}; marks=\${line#*:}; done
[ -n "$roots" ] || exit 0

find_targets() {
  if [ -z "$has_proc" ]; then targets=$(printf ' -%s' $roots); return; fi
  marked=$(grep -lF $marks /proc/[0-9]*/environ
    ls -ld /proc/[0-9]*/fd/${markDescriptor} | grep -F $marks)
  targets=; before=none
  until [ "$targets" = "$before" ]; do
    before=$targets
    for folder in /proc/[0-9]*; do
      read -r line <$folder/stat || continue
      set -f; set -- \${line##*") "}; set +f
      pid=\${folder#/proc/}; tied=
      case "$targets " in *" $pid "*) continue;; *" $2 "*) tied=1;; esac
      case " $roots " in *" $4 "*) tied=1;; esac
      case "$known " in *" $pid@\${20} "*) tied=1;; esac
      case $marked in *$folder/*) tied=1;; esac
      [ -n "$tied" ] && [ $# -ge 20 ] && [ "$1\${18}" != Z1 ] || continue
      targets="$targets $pid"; known="$known $pid@\${20}"
    done
  done
}

send() {
  find_targets; status=1
  for target in $targets; do kill -s $1 -- $target && status=0; done
  return $status
}

send TERM || exit 0
while [ $left -gt 0 ]; do sleep 1; left=$((left - 1)); send 0 || exit 0; done
send KILL && send KILL && send KILL`

export class ProcessGuard implements Disposable {
  readonly #shell: ChildProcess

  constructor(graceMs: number) {
    const terms = [`${Math.ceil(graceMs / 1000)}`, hasProc() ? 'yes' : '']
    this.#shell = spawn('/bin/sh', ['-c', script, 'myelin-work-guard', ...terms], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    })
    // A system without a shell has no guard.
    this.#shell.on('error', () => {}).stdin?.on('error', () => {})
    this.#shell.unref()
  }

  /** Replaces the list of the commands that run, each with its mark. Daemons of ended ones have other marks. */
  watch(commands: ReadonlyMap<number, string>): void {
    const pids = [...commands.keys()].join(' ')
    const marks = Array.from(commands.values(), (mark) => `-e ${mark}`).join(' ')
    if (this.#shell.stdin?.writable) this.#shell.stdin.write(`${pids}:${marks}\n`)
  }

  [Symbol.dispose](): void {
    this.#shell.stdin?.end()
  }
}
