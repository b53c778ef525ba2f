// Myelin's entries among the hooks of a client. Only the command line is Myelin's: the user may change
// a time limit or a matcher, and put hooks of their own into the same group.

import type { MyelinCommand } from './coding-client.ts'
import type { HookEvent } from './hook-dialects.ts'
import {
  type HookLine,
  hookLine,
  isAbsoluteLine,
  isCompound,
  readHookLine,
  type Shell,
} from './hook-line.ts'
import type { SettingPath, SettingsDocument } from './settings-document.ts'

export interface HookEntry {
  /** What the client calls the event. Its list is `hooks.NAME`. */
  readonly name: string
  readonly event: HookEvent
  /** A new element of that list. */
  element(line: string): object
}

export interface HookWish {
  readonly client: string
  readonly myelin: MyelinCommand
  readonly shell: Shell
}

interface Found {
  /** Of the object that holds the line. */
  readonly path: SettingPath
  readonly key: string
  readonly line: HookLine
}

const lineKeys = ['command', 'bash', 'powershell']

/** An element as Claude Code, Codex and Gemini CLI have it: a group of one hook with these options. */
export function hookGroup(options: object): HookEntry['element'] {
  return (command) => ({ hooks: [{ type: 'command', command, ...options }] })
}

export function hasHook(document: SettingsDocument, hook: HookEntry, client: string): boolean {
  return find(document, hook, client).some(({ line }) => isAbsoluteLine(line))
}

export function addHook(document: SettingsDocument, hook: HookEntry, wish: HookWish): void {
  const { client, myelin, shell } = wish
  const call = callOf(hook, client)
  const found = find(document, hook, client)
  if (found.length === 0)
    document.append(['hooks', hook.name], hook.element(hookLine(call, myelin, { shell })))
  for (const { path, key, line } of found) {
    // Copilot has a line for each system, and that of the other system is the user's.
    const isForOther = key !== 'command' && (key === 'powershell') !== (shell === 'powershell')
    if (!isCompound(line) && !isForOther)
      document.set([...path, key], hookLine(call, myelin, { shell, earlier: line }))
  }
}

/** A hook that the user had before gets its line back. */
export function removeHook(
  document: SettingsDocument,
  hook: HookEntry,
  { client, before }: { readonly client: string; readonly before: SettingsDocument },
): void {
  const older = find(before, hook, client).filter(({ line }) => !isCompound(line))
  const own = () => find(document, hook, client).filter(({ line }) => !isCompound(line))
  for (let last = own().at(-1); last && own().length > older.length; last = own().at(-1)) {
    const isAlone = last.path.length > 3 && document.list(last.path.slice(0, -1)).length === 1
    document.remove(isAlone ? last.path.slice(0, 3) : last.path)
  }
  for (const [i, { path, key }] of own().entries()) {
    const was = older[i] as Found
    document.set([...path, key], before.get([...was.path, was.key]))
  }
  document.prune(['hooks', hook.name], before)
}

function callOf({ event }: HookEntry, client: string): string {
  return `hook ${event} --client ${client}`
}

/** An element of the list is a hook, or a group with a list `hooks`. */
function find(document: SettingsDocument, hook: HookEntry, client: string): Found[] {
  const list = ['hooks', hook.name]
  const paths = document.list(list).flatMap((_, i) => {
    const group = [...list, i, 'hooks']
    return [[...list, i], ...document.list(group).map((_, k) => [...group, k])]
  })
  return paths.flatMap((path) =>
    lineKeys.flatMap((key) => {
      const text = document.get([...path, key])
      const line = typeof text === 'string' ? readHookLine(text) : undefined
      return line?.call === callOf(hook, client) ? [{ path, key, line }] : []
    }),
  )
}
