// The text of a commit guard. The hooks of git get a few lines that are the same on every machine,
// because a folder of hooks may be tracked or serve all repositories. They call a script in the git
// folder, which alone has the paths of this machine, and do nothing where that script is missing.

import { shellWord } from '@myelin/base'

/** The name of the script in the git folder that all worktrees share. */
export const guardScriptName = 'myelin-guard'

/** The hooks that git runs before it makes a commit out of the index. */
export const guardedHooks: readonly string[] = [
  'pre-commit',
  'pre-merge-commit',
  'pre-applypatch',
  'prepare-commit-msg',
]

/** What a hook has to run. */
export const guardCall: string = `myelin_guard="$(git rev-parse --git-common-dir)/${guardScriptName}"; if [ -f "$myelin_guard" ]; then sh "$myelin_guard" "\${0##*/}" "$PPID" || exit 1; fi`

const block = `# Added by "myelin lease guard"; it does nothing in clones where that was not run.\n${guardCall}\n`
const ownHead = '#!/bin/sh\n# This file was created for the guard of Myelin.\n'
/** The whole hook of Myelin 0.1.0, which has the paths of the machine in it. */
const earlierHook = /^#!\/bin\/sh\n# Written by "myelin lease guard"\.\nexec .*\n/
const shellHead = /^#![^\n]*[/ ](?:ba|da|k|z|a)?sh(?:[ \t][^\n]*)?\n/

/** Adds the guard to a hook, or makes one. Returns undefined if the hook is no shell script. */
export function withGuard(before: string | undefined): string | undefined {
  if (before === undefined) return ownHead + block
  if (hasGuard(before)) return before
  if (earlierHook.test(before)) return before.replace(earlierHook, () => ownHead + block)
  // Git gives a hook without a first line to the shell.
  const isBare = !before.startsWith('#!') && !before.includes('\0')
  const head = isBare ? '' : shellHead.exec(before)?.[0]
  // The guard comes first, because a hook may end with `exec` or `exit`.
  return head === undefined ? undefined : head + block + before.slice(head.length)
}

/** The hook as it was before. Returns undefined if there was none. */
export function withoutGuard(text: string): string | undefined {
  const rest = text.replace(earlierHook, ownHead).replace(block, '')
  return rest === ownHead ? undefined : rest
}

export function hasGuard(text: string): boolean {
  return text.includes(guardCall)
}

/**
 * The script that checks a commit. Node.js also ends with 1 if it cannot find its program, so only
 * the words of the check stop a commit.
 */
export function guardScript(command: {
  readonly program: string
  readonly words: readonly string[]
  readonly environment: Readonly<Record<string, string>>
}): string {
  const set = Object.entries(command.environment).map(
    ([name, value]) => `${name}=${shellWord(value)}`,
  )
  const line = [...set, ...[command.program, ...command.words].map(shellWord)].join(' ')
  return `#!/bin/sh
# Written by "myelin lease guard". "myelin lease guard --remove" removes it.
if [ "$1" = prepare-commit-msg ]; then
  # Only cherry-pick and revert need this hook. Others have had their check, or were told to skip it.
  caller=$( (tr '\\0' ' ' < "/proc/$2/cmdline" || ps -o args= -p "$2") 2>/dev/null)
  printf '%s\\n' "$caller" | head -n 1 |
    grep -Eq '^[^ ]*git( -[cC] [^ ]+| --[^ ]+)* (cherry-pick|revert) ' || exit 0
fi
said=$(${line} lease check --staged </dev/null)
status=$?
[ $status = 0 ] && exit 0
case $said in *"is reserved by"*)
  printf '%s\\n' "$said" >&2
  exit 1
esac
echo "myelin: warning: leases are not checked, because the guard could not run (status $status); mend it with: myelin lease guard" >&2
`
}
