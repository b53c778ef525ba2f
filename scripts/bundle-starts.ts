// Joins what a common start loads into a few files. Left to itself, the bundler makes a file for each set of users, and
// Node.js takes longer to find and link hundreds of small files than to read their code.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { relative, resolve, sep } from 'node:path'
import type { OutputChunk, OutputOptions, RolldownBuild } from 'rolldown'

const root = resolve(import.meta.dirname, '..')
const command = ['apps/cli/src/compile-cache.ts', 'apps/cli/src/process.ts']

/** The parts of `myelin` that load apart from the rest, by the names of their files. */
export const mainEntries = {
  values: 'runtime/api/src/values.ts',
  'attach-agent': 'runtime/node/src/attach-agent.ts',
  'create-agent': 'runtime/node/src/create-agent.ts',
} as const

const agent = [
  mainEntries.values,
  mainEntries['create-agent'],
  'features/cluster/src/message-types.ts',
  'features/dark/src/feature/attach.ts',
  'features/onion/src/feature/agent-onion.ts',
  'packages/transport/src/site-address.ts',
]

/** By each start, the modules that it imports, at once or later. What these import at once is added. */
export const starts: Readonly<Record<string, readonly string[]>> = {
  values: [mainEntries.values],
  client: [mainEntries.values, mainEntries['attach-agent']],
  command,
  call: [
    ...command,
    'apps/cli/src/agent/named-daemon.ts',
    'apps/cli/src/commands/request.ts',
    'apps/cli/src/commands/peers.ts',
  ],
  agent,
  settings: [...command, 'apps/cli/src/commands.ts', 'apps/cli/src/agent/agent-control.ts'],
  home: [
    ...agent,
    'runtime/agent/src/health/setting-effects.ts',
    'runtime/agent/src/health/void-settings/void-settings.ts',
    'runtime/agent/src/requirements/start-options.ts',
  ],
  // Every worker among the peers of an agent asks it for jobs.
  asked: ['features/jobs/src/feature/idle-keeper.ts'],
}

/** What only an agent loads is cut behind these packages, so that a program that imports one of them gets no whole agent. */
const cuts = ['identity', 'fabric']

/** Returns the option that gives the modules of each set of starts one file. Such files import each other in no cycle. */
export async function startFiles(
  build: RolldownBuild,
): Promise<NonNullable<OutputOptions['codeSplitting']>> {
  const { output } = await build.generate({ preserveModules: true })
  const chunks = output.filter((file) => file.type === 'chunk')
  const users = new Map<string, string[]>()
  for (const [start, modules] of Object.entries(starts))
    for (const module of loadedBy(modules, chunks)) users.getOrInsert(module, []).push(start)
  const { layers } = JSON.parse(readFileSync(resolve(root, 'layers.json'), 'utf8')) as {
    readonly layers: readonly string[]
  }
  const nameOf = (module: string, names: readonly string[]): string => {
    if (names.join() !== 'agent,home') return names.join('-')
    // Packages of others have no layer and so go first.
    const layer = layers.indexOf(relative(root, module).split(sep)[1] ?? '')
    return `agent-${cuts.find((last) => layer <= layers.indexOf(last)) ?? 'runtime'}`
  }
  const name = (module: string): string | null => {
    // The helpers of the bundler are tiny, so all go where every start finds them.
    const names = module.startsWith('\0') ? Object.keys(starts) : users.get(module)
    return names === undefined ? null : `start-${nameOf(module, names)}`
  }
  return { groups: [{ name, debugName: 'starts' }], includeDependenciesRecursively: false }
}

function loadedBy(modules: readonly string[], chunks: readonly OutputChunk[]): string[] {
  const byName = new Map(chunks.map((chunk) => [chunk.fileName, chunk]))
  const loaded = new Set(
    modules.map((path) => {
      const chunk = chunks.find(({ moduleIds }) => moduleIds.includes(resolve(root, path)))
      assert.ok(chunk !== undefined, `${path} is in no file of the bundle`)
      return chunk
    }),
  )
  // A set also visits what is added meanwhile.
  for (const { imports } of loaded)
    for (const chunk of imports.flatMap((name) => byName.get(name) ?? [])) loaded.add(chunk)
  return [...loaded].flatMap(({ moduleIds }) => moduleIds)
}
