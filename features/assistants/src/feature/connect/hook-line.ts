// The command line of a hook, for the shell in which a client runs it. Pure.

import { shellWord } from '@myelin/base'
import type { MyelinCommand } from './coding-client.ts'

/** `git-bash` and `powershell` are those of Windows. */
export type Shell = 'sh' | 'git-bash' | 'powershell'

/** A line that calls `myelin hook`, in its parts. */
export interface HookLine {
  /** The variables that it sets, by name, each as it is spelled. */
  readonly variables: ReadonlyMap<string, string>
  /** What starts Myelin. */
  readonly start: string
  /** As `hook stop --client codex`. */
  readonly call: string
  /** What the user has added at the end. */
  readonly rest: string
}

const quotedText = String.raw`'[^']*'|"[^"]*"|\\.`
const assignment = new RegExp(
  String.raw`^(?:\$env:(\w+)=(?:'[^']*')+; |(\w+)=(?:${quotedText}|[^\s'"\\])* +)`,
)

/** Keeps what the user has added to an `earlier` line: other variables, and words at its end. */
export function hookLine(
  call: string,
  myelin: MyelinCommand,
  { shell, earlier }: { readonly shell: Shell; readonly earlier?: HookLine },
): string {
  const own = Object.entries(myelin.environment).map(([name, value]) =>
    shell === 'powershell'
      ? `$env:${name}=${powerShellText(value)}; `
      : `${name}=${shellWord(value)} `,
  )
  const others = [...(earlier?.variables ?? [])].flatMap(([name, spelled]) =>
    name in myelin.environment ? [] : [spelled],
  )
  return `${[...others, ...own].join('')}${startOf(myelin, shell)} ${call}${earlier?.rest ?? ''}`
}

/** Undefined if the line does not call Myelin's hook. */
export function readHookLine(line: string): HookLine | undefined {
  const parts = /^(.*) (hook [a-z-]+ --client [a-z]+)((?:[\s;].*)?)$/s.exec(line)
  if (parts === null) return undefined
  const [, head = '', call = '', rest = ''] = parts
  const variables = new Map<string, string>()
  let start = head
  for (let found = assignment.exec(start); found !== null; found = assignment.exec(start)) {
    variables.set(found[1] ?? found[2] ?? '', found[0])
    start = start.slice(found[0].length)
  }
  return /myelin|\bmain\.m?[jt]s\b/i.test(start) ? { variables, start, call, rest } : undefined
}

/** Whether the user has put other commands before ours, so that the line is theirs. */
export function isCompound({ start }: HookLine): boolean {
  return /[;&|\n(]/.test(start.replace(/^& /, '').replace(new RegExp(quotedText, 'gs'), ''))
}

/** "myelin connect" has always written an absolute path, and people rarely do. */
export function isAbsoluteLine(line: HookLine): boolean {
  return /^(?:& )?["']?(?:[\\/]|[A-Za-z]:)/.test(line.start) && !isCompound(line)
}

function startOf({ program, words }: MyelinCommand, shell: Shell): string {
  if (shell === 'sh') return [program, ...words].map(shellWord).join(' ')
  // Windows takes forward slashes, and no shell reads them as escapes.
  const all = [program, ...words].map((word) => word.replaceAll('\\', '/'))
  if (shell === 'git-bash') return all.map(shellWord).join(' ')
  // A line without quotes also runs in cmd.exe, which Codex uses if it finds no PowerShell.
  const isPlain = (word: string) => /^\w[\w:/.-]*$/.test(word)
  const shown = all.map((word) => (isPlain(word) ? word : powerShellText(word))).join(' ')
  // PowerShell takes a line that begins with a quote for a value (about_Operators, "Call operator").
  return shown.startsWith("'") ? `& ${shown}` : shown
}

/** PowerShell also ends a string at a typographic quote (about_Quoting_Rules). */
function powerShellText(text: string): string {
  return `'${text.replace(/['\u2018-\u201b]/g, '$&$&')}'`
}
