// The edit of a client's JSON or TOML file, from a list of what Myelin needs in it.

import { isDeepStrictEqual } from 'node:util'
import type { FileEdit, MyelinCommand, Traces } from './coding-client.ts'
import { addHook, type HookEntry, hasHook, removeHook } from './hook-entries.ts'
import type { Shell } from './hook-line.ts'
import { jsonSyntax } from './json-text.ts'
import { addServer, inspectServer, removeServer, type ServerEntry } from './server-entry.ts'
import { type SettingPath, SettingsDocument } from './settings-document.ts'
import { tomlSyntax } from './toml-text.ts'

export interface SettingsPlan {
  readonly client: string
  readonly myelin: MyelinCommand
  readonly server?: ServerEntry
  readonly hooks?: readonly HookEntry[]
  /** The shell in which the client runs hooks on Windows; by default PowerShell. */
  readonly windowsShell?: Shell
  /** An element of a list that lets the client use the tools without asking. */
  readonly permission?: readonly [path: SettingPath, element: string]
  /** The version of the format, if the file has to name it. */
  readonly version?: number
}

export function settingsEdit(path: string, plan: SettingsPlan): FileEdit {
  const { client, myelin, server, hooks = [], permission, version } = plan
  const shell = process.platform === 'win32' ? (plan.windowsShell ?? 'powershell') : 'sh'
  const open = (text: string) =>
    new SettingsDocument(path.endsWith('.toml') ? tomlSyntax : jsonSyntax, text)
  const places = [server?.path, permission?.[0], ...hooks.map(({ name }) => ['hooks', name])]
  return {
    path,
    places: [...new Set(places.flatMap((place) => place?.join('.') ?? []))],
    inspect: (text) => tracesIn(open(text), plan),
    add: (text, isKnownFirst) => {
      const document = open(text)
      const isFirst = isKnownFirst ?? !tracesIn(document, plan).isConnected
      if (version !== undefined && document.get(['version']) === undefined)
        document.set(['version'], version)
      if (server) addServer(document, server, { client, myelin, isFirst })
      if (permission && isFirst && !document.list(permission[0]).includes(permission[1]))
        document.append(...permission)
      for (const hook of hooks) addHook(document, hook, { client, myelin, shell })
      return document.text
    },
    remove: (text, before) => removeAll(open(text), plan, open(before)),
  }
}

function tracesIn(document: SettingsDocument, { client, server, hooks }: SettingsPlan): Traces {
  const traces = server && inspectServer(document, server)
  const hasHooks = hooks?.some((hook) => hasHook(document, hook, client)) ?? false
  return { ...traces, isConnected: hasHooks || traces?.isConnected === true }
}

function removeAll(
  document: SettingsDocument,
  { client, server, hooks = [], permission, version }: SettingsPlan,
  before: SettingsDocument,
): string {
  for (const hook of hooks.toReversed()) removeHook(document, hook, { client, before })
  if (permission && !before.list(permission[0]).includes(permission[1])) {
    const [list, element] = permission
    const index = document.list(list).lastIndexOf(element)
    if (index >= 0) document.remove([...list, index])
    document.prune(list, before)
  }
  if (server) {
    removeServer(document, server, before)
    document.prune(server.path.slice(0, -1), before)
  }
  // Hooks that the user has added since need the version too.
  const isUnused = isDeepStrictEqual(document.get(['hooks']), before.get(['hooks']))
  if (version !== undefined && isUnused && before.get(['version']) === undefined)
    document.remove(['version'])
  return document.text
}
