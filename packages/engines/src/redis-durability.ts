// Checks that a Redis server is set up to keep the mail that it confirms. The check runs on each
// new connection, since another server may answer at the same address by then, or the same one with
// other settings.

import { EngineError } from './errors.ts'

/** Sends a command; resolves to undefined where the server refuses it. */
export type Ask = (words: readonly string[]) => Promise<unknown>

/** These settings sync each write to the disk, also while Redis rewrites its append-only file. */
const syncSettings = {
  appendonly: 'yes',
  appendfsync: 'always',
  'no-appendfsync-on-rewrite': 'no',
} as const

/**
 * Checks the server. Throws `ENGINE_NOT_DURABLE`, `ENGINE_OPTION` for a cluster, and whatever `ask`
 * throws.
 */
export async function requireDurable(ask: Ask): Promise<void> {
  const settingOf = async (name: string): Promise<string | undefined> => {
    const answer = await ask(['CONFIG', 'GET', name])
    return Array.isArray(answer) && answer.length > 1 ? String(answer[1]) : undefined
  }
  refuseCluster(await ask(['CLUSTER', 'INFO']))
  for (const [name, wanted] of Object.entries(syncSettings)) {
    const value = await settingOf(name)
    if (value !== wanted) throw notDurable(name, wanted, value)
  }
  // Without a memory limit a server evicts nothing, whatever its policy is.
  if ((await settingOf('maxmemory')) === '0') return
  const policy = await settingOf('maxmemory-policy')
  if (policy !== 'noeviction') throw notDurable('maxmemory-policy', 'noeviction', policy)
}

/**
 * One node of a cluster holds the mail of some agents only, and redirects requests for the others.
 */
function refuseCluster(info: unknown): void {
  const nodes = Number(/^cluster_size:(\d+)/m.exec(String(info))?.[1] ?? 0)
  if (nodes <= 1) return
  const message = `this Redis is a cluster of ${nodes} nodes, each with a part of the keys only; use a Redis server that is not part of a cluster`
  throw new EngineError('ENGINE_OPTION', message, { kind: 'usage' })
}

function notDurable(name: string, wanted: string, value?: string): EngineError {
  const is = value ?? 'unknown, since the server does not answer CONFIG GET'
  const message = `Redis would lose what it has confirmed: set ${name} ${wanted} (it is ${is})`
  return new EngineError('ENGINE_NOT_DURABLE', message, { kind: 'usage' })
}
