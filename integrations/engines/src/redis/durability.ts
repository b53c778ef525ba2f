// Checks that a Redis server is set up to keep what it confirms. The check runs in each session, since
// another server may answer at the same address by then, or the same one with other settings.

import { EngineError } from '../errors.ts'
import { fieldOf, type RedisConnection } from './connection.ts'

/** These settings sync each write to the disk, also while Redis rewrites its append-only file. */
const syncSettings = {
  appendonly: 'yes',
  appendfsync: 'always',
  'no-appendfsync-on-rewrite': 'no',
} as const

const settingNames = [...Object.keys(syncSettings), 'maxmemory', 'maxmemory-policy']
const acceptance = 'add durability=relaxed to the address, as in redis://HOST?durability=relaxed'

/** Throws `ENGINE_NOT_DURABLE`, or returns the risk that `isRelaxed` accepts. Eviction is never accepted. */
export async function checkDurability(
  connection: RedisConnection,
  isRelaxed: boolean,
): Promise<string | undefined> {
  const settings = await readSettings(connection)
  const policy = settings.get('maxmemory-policy') ?? 'noeviction'
  // Without a memory limit a server evicts nothing, whatever its policy is.
  if (settings.get('maxmemory') !== '0' && policy !== 'noeviction')
    throw notDurable(`set maxmemory-policy noeviction (it is ${policy})`)
  const unmet = Object.entries(syncSettings).find(([name, value]) => settings.get(name) !== value)
  if (unmet === undefined) return undefined
  const [name, wanted] = unmet
  const value = settings.get(name)
  const hidden = 'it does not answer CONFIG GET, so its settings cannot be checked'
  if (isRelaxed) return value === undefined ? hidden : `its ${name} is ${value}`
  if (settings.get('appendfsync') === undefined)
    throw notDurable(`${hidden}; to vouch for the server and accept that risk, ${acceptance}`)
  throw notDurable(`set ${name} ${wanted} (it is ${value}); or, to accept that risk, ${acceptance}`)
}

/** Hosted servers have no `CONFIG`, but `INFO` shows some of the settings. */
async function readSettings(connection: RedisConnection): Promise<Map<string, string | undefined>> {
  const answers = await Promise.all(
    settingNames.map((name) => connection.ask<Buffer[]>(['CONFIG', 'GET', name])),
  )
  const settings = new Map(settingNames.map((name, i) => [name, answers[i]?.[1]?.toString()]))
  if (settings.get('maxmemory-policy') !== undefined) return settings
  const info = await connection.ask<Buffer>(['INFO'])
  if (fieldOf(info, 'aof_enabled') === '0') settings.set('appendonly', 'no')
  return settings
    .set('maxmemory', fieldOf(info, 'maxmemory'))
    .set('maxmemory-policy', fieldOf(info, 'maxmemory_policy'))
}

function notDurable(reason: string): EngineError {
  const message = `Redis could lose what it has confirmed: ${reason}`
  return new EngineError('ENGINE_NOT_DURABLE', message, { kind: 'usage' })
}
