// The processes above this one. A coding agent starts its MCP server and its hooks as processes of
// their own, sometimes with a shell or npm in between.

import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

export interface Ancestor {
  readonly pid: number
  /** The command line, with spaces between its words. */
  readonly command: string
  /** Its words, if the system keeps them apart. */
  readonly words?: readonly string[] | undefined
}

const ancestorsMax = 16
/** The command lines of a desktop with browsers and editors take more than the default of 1 MiB. */
const tableBytesMax = 64 * 1024 ** 2
const tableMs = 5000

/** Nearest first, without the first process of the system. Undefined if the system does not tell. */
export function ancestors(): readonly Ancestor[] | undefined {
  try {
    if (process.platform === 'linux') return climb(readLinux)
    if (process.platform === 'win32') return undefined
    const table = readTable()
    return climb((pid) => table.get(pid))
  } catch {
    return undefined
  }
}

interface Entry extends Omit<Ancestor, 'pid'> {
  readonly parent: number
}

function climb(read: (pid: number) => Entry | undefined): Ancestor[] {
  const found: Ancestor[] = []
  for (let pid = process.ppid; pid > 1 && found.length < ancestorsMax; ) {
    const entry = read(pid)
    if (entry === undefined) break
    found.push({ pid, command: entry.command, words: entry.words })
    pid = entry.parent
  }
  return found
}

function readLinux(pid: number): Entry {
  // The name of the program stands in brackets and may contain spaces and brackets.
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
  const parent = Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1])
  const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replace(/\0+$/, '').split('\0')
  return { parent, command: words.join(' ').trimEnd(), words }
}

function readTable(): Map<number, Entry> {
  // A program that was started from the Dock has no locale, and ps then garbles all but ASCII.
  const text = execFileSync('/bin/ps', ['-axww', '-o', 'pid=,ppid=,command='], {
    encoding: 'utf8',
    env: { LC_ALL: 'en_US.UTF-8' },
    stdio: ['ignore', 'pipe', 'ignore'],
    maxBuffer: tableBytesMax,
    timeout: tableMs,
  })
  const rows = text.matchAll(/^\s*(\d+)\s+(\d+)\s+(.*)$/gmu)
  return new Map(
    [...rows].map(([, pid, parent, command = '']) => [
      Number(pid),
      { parent: Number(parent), command },
    ]),
  )
}

/**
 * The program that has started this command, also if a shell or npm stands in between: these carry
 * the words of this command in their own command line.
 */
export function callerOf(
  above: readonly Ancestor[] | undefined,
  words: readonly string[],
): Ancestor | undefined {
  const own = words.join(' ')
  return above?.find(({ command }) => !command.includes(own))
}
