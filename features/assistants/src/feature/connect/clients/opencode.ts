// OpenCode. It reads opencode.jsonc and opencode.json, so the entry goes where the user has one. It
// has no hooks but loads plugins, so a small one calls `myelin hook` and begins a turn when a letter
// arrives.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CliError } from '@myelin/command'
import type { CodingClient, FileEdit, MyelinCommand } from '../coding-client.ts'
import { inspectClient } from '../file-changes.ts'
import { settingsEdit } from '../settings-edit.ts'

const pluginMark = '// Written by "myelin connect".'

export const opencode: CodingClient = {
  name: 'opencode',
  title: 'OpenCode',
  program: 'opencode',
  reach: 'wakes',
  folder: ({ home, environment }) =>
    join(environment.XDG_CONFIG_HOME || join(home, '.config'), 'opencode'),
  edits: (place, myelin) => {
    const folder = opencode.folder(place)
    const [commented, plain] = serverEdits(folder, myelin)
    // An entry stays where it is, also if the other file has been created since.
    const hasEntry = (edit: FileEdit) => inspectClient([edit]).server !== undefined
    const isCommented = existsSync(commented.path) && (hasEntry(commented) || !hasEntry(plain))
    return [isCommented ? commented : plain, pluginEdit(folder, myelin)]
  },
  formerEdits: (place, myelin) => serverEdits(opencode.folder(place), myelin),
}

function serverEdits(folder: string, myelin: MyelinCommand): readonly [FileEdit, FileEdit] {
  const defaults = { type: 'local', enabled: true }
  const server = { path: ['mcp', 'myelin'], isOneList: true, defaults }
  const edit = (name: string) =>
    settingsEdit(join(folder, name), { client: 'opencode', myelin, server })
  return [edit('opencode.jsonc'), edit('opencode.json')]
}

function pluginEdit(folder: string, myelin: MyelinCommand): FileEdit {
  const isOurs = (text: string) => text.includes(pluginMark)
  return {
    path: join(folder, 'plugins', 'myelin.js'),
    places: ['a plugin'],
    inspect: (text) => ({ isConnected: isOurs(text) }),
    add: (text) => {
      if (text.trim() === '' || isOurs(text)) return pluginText(myelin)
      throw new CliError('CLI_INPUT', 'it is a plugin that Myelin did not write')
    },
    remove: (text, before) => (isOurs(text) ? before : text),
  }
}

function pluginText({ program, words, environment }: MyelinCommand): string {
  return `// Written by "myelin connect". It tells a session of OpenCode of new letters.
import { execFile } from 'node:child_process'

const env = { ...process.env, ...${JSON.stringify(environment)} }
const program = ${JSON.stringify(program)}
const words = ${JSON.stringify([...words, 'hook'])}

function hook(event, input, then = () => {}) {
  const all = [...words, event, '--client', 'opencode']
  const child = execFile(program, all, { env }, (_error, text) => then(text.trim()))
  child.stdin.end(JSON.stringify(input))
}

// A notice that OpenCode does not take is offered again after the next turn.
const untold = new Map()

async function tell(client, { cwd, path, text }) {
  untold.delete(cwd)
  try {
    const answer = await client.session.promptAsync({ path, body: { parts: [{ type: 'text', text }] } })
    if (answer?.error) untold.set(cwd, text)
  } catch {
    untold.set(cwd, text)
  }
}

export const Myelin = async ({ client, directory: cwd }) => ({
  'chat.message': async (_input, { parts }) => {
    const prompt = parts.map(({ text = '' }) => text).join(' ')
    hook('prompt', { cwd, prompt })
  },
  event: async ({ event }) => {
    if (event.type !== 'session.idle') return
    const path = { id: event.properties.sessionID }
    const { data } = await client.session.get({ path })
    // A subagent reports to its session.
    if (data?.parentID) return
    if (untold.has(cwd)) await tell(client, { cwd, path, text: untold.get(cwd) })
    hook('wake', { cwd }, (text) => text !== '' && tell(client, { cwd, path, text }))
  },
})
`
}
