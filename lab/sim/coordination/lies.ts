// The commands of a member that lies: well aimed at what its copy shows, and now and then malformed.

import { termMsMax } from '@myelin/consensus'
import type { SeededRandom } from '@myelin/testkit'
import { encodeMsgpack } from '@myelin/wire'
import { grantNames } from './ledger.ts'
import { lockKeys, type Member, names } from './member.ts'

const nested = Array.from({ length: 30 }).reduce((inner) => [inner], 0)
const junk = [null, true, -1, 2n ** 63n, Number.NaN, '', '__proto__', [], {}, [null], nested]

export function lie(random: SeededRandom, liar: Member): Uint8Array {
  if (random.chance(0.03)) return random.fill(new Uint8Array(random.between(1, 12)))
  if (random.chance(0.03)) return encodeMsgpack(random.pick(junk))
  const { nowMs } = liar.store
  const times = [0, -1, nowMs, nowMs + 5_000, nowMs + 1e9, 2 ** 52, 2 ** 53, 1e300, 1 / 0]
  const command: Record<string, unknown> = { nowMs: random.pick(times), ...aim(random, liar) }
  if (random.chance(0.2)) {
    const field = random.pick(Object.keys(command))
    if (random.chance(0.3)) delete command[field]
    else command[field] = random.pick(junk)
  }
  return encodeMsgpack(command)
}

function aim(random: SeededRandom, { name, store }: Member): object {
  const { terms } = store
  const target = (kind: string, others: readonly string[]) => {
    const found = terms.filter((term) => term.kind === kind).map((term) => term.name)
    return random.pick(found.length > 0 && random.chance(0.8) ? found : others)
  }
  const key = target('lock', lockKeys)
  const id = target('decision', ['one', 'two', `id-${random.u32()}`])
  const by = random.pick([name, ...names])
  const owner = random.pick([store.lock(key)?.owner ?? by, `${by} 1`, 'nobody'])
  const ttlMs = random.pick([0, -1, 200, 200, 800, 800, termMsMax + 1, 2 ** 53, 1e300, 1 / 0])
  const voters = random.pick([names, [name], [name, name, 'x'], []])
  const value = Uint8Array.of(3)
  const action = random.pick(['create', 'grant', 'withdraw', 'hand-over'])
  return random.pick([
    { op: 'vote', id, by, isFor: random.chance(0.5) },
    {
      op: 'propose',
      id: random.pick([id, `${random.u32()}`]),
      by,
      topic: 'lie',
      value,
      voters,
      ttlMs,
    },
    { op: 'lock', key, owner, ttlMs },
    { op: 'lock', key, owner, ttlMs: 800, forMs: ttlMs },
    { op: 'unlock', key, owner },
    { op: 'grants', name: random.pick(grantNames), action, agent: by, capabilities: 0xff },
    { op: 'time' },
    { op: 'time', isReset: true, over: terms.flatMap(({ revision }) => [revision, revision]) },
    { op: random.pick(['put', 'delete', 'later']), key, value },
  ])
}
