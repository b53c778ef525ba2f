// A lock hands the vaults of its last holder to the next one, in simulated time.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LockOptions } from '@myelin/cluster'
import type { NodeAgent } from '@myelin/node'
import { bytes, clusterIn, stores, take } from './store-scene.ts'

const keysOf = (changes: readonly { key: string }[]) => changes.map(({ key }) => key)

/** Ann shares a vault with Cem, and with Ben if he is to have a copy. Cem is then cut off. */
async function team(store: (typeof stores)[number], { hasBenCopy = false } = {}) {
  const scene = await clusterIn(store)
  const { simulation, done, cutOff } = scene
  const [ann, ben, cem] = scene.agents as [NodeAgent, NodeAgent, NodeAgent]
  const vault = await done(ann.vault.create('plan'))
  for (const member of hasBenCopy ? [ben, cem] : [cem]) {
    await done(vault.permit(member.id, [{ may: ['read', 'write'] }]))
    await done(member.vault.join('plan', { from: ann.id }))
  }
  const extend = async (agent: NodeAgent, step: string, options?: LockOptions) => {
    const own = await agent.vault.get('plan')
    await using _lock = await agent.cluster.lock('plan', options)
    await own.set('steps', [...(own.get<string[]>('steps') ?? []), step])
    return own.get('steps')
  }
  /** Cem is back, and Ann is gone. */
  const swap = () => {
    cutOff('ann')
    for (const other of ['ben', 'dia']) {
      simulation.network.heal('cem', other)
      simulation.network.heal(other, 'cem')
    }
  }
  cutOff('cem')
  await simulation.advance(5000)
  return { ...scene, ann, ben, cem, vault, extend, swap }
}

for (const store of stores) {
  test(`with ${store}, a holder that lacks the changes of the last one cannot overwrite them`, async () => {
    const { simulation, done, ann, ben, cem, extend, swap } = await team(store)
    await done(extend(ann, 'monday'))
    // Ben has no copy.
    await done(ben.cluster.lock('plan').then((lock) => lock[Symbol.asyncDispose]()))
    swap()
    await simulation.advance(40_000)
    const message = new RegExp(`"plan" lacks changes that ${ann.id} .* catchUp: 'best-effort'`)
    const refusal = { code: 'VAULT_UNKNOWN', kind: 'recoverable', message }
    await assert.rejects(done(extend(cem, 'back')), refusal)
    await assert.rejects(done(extend(cem, 'again')), refusal)
    const theirs = await cem.vault.get('plan')
    const other = await done(cem.cluster.lock('other'))
    await done(theirs.set('note', 1, { lock: other }))
    simulation.network.healAll()
    await simulation.advance(40_000)
    assert.deepEqual(await done(extend(cem, 'back')), ['monday', 'back'])
  })

  test(`with ${store}, programs see nothing of what a lock hands on`, async () => {
    const { done, ann, ben, extend } = await team(store)
    const events: string[] = []
    using _ = ben.cluster.watch((event) => 'key' in event && events.push(event.key))
    const changes = ben.cluster.changes()
    await done(extend(ann, 'monday'))
    await done(ann.cluster.put('z', bytes('1')))
    assert.deepEqual(keysOf(await done(take(changes, 1))), ['z'])
    assert.deepEqual(keysOf(await done(take(ben.cluster.changes({ after: '' }), 2))), ['', 'z'])
    assert.deepEqual(await done(ben.cluster.list()), ['z'])
    assert.deepEqual([...new Set(events)], ['plan', 'z'])
    await assert.rejects(ben.cluster.delete('myelin/handover/x'), /is reserved/)
  })
}

test('the next holder fetches the changes from another member before it gets the lock', async () => {
  const { done, ann, cem, extend, swap } = await team('an outside store', { hasBenCopy: true })
  await done(extend(ann, 'monday'))
  swap()
  assert.deepEqual(await done(extend(cem, 'back')), ['monday', 'back'])
})

test('after a holder has crashed, the next one syncs with the members that it reaches', async () => {
  const scene = await team('an outside store', { hasBenCopy: true })
  const { simulation, done, ann, cem, vault, extend, swap } = scene
  await done(ann.cluster.lock('plan', { ttlMs: 1000 }))
  await done(vault.set('steps', ['monday']))
  await simulation.advance(1000)
  await done(ann.close())
  await simulation.advance(5000)
  swap()
  assert.deepEqual(await done(extend(cem, 'back')), ['monday', 'back'])
})

test('a holder can go on without the missing changes, which frees later holders too', async () => {
  const { simulation, done, ann, cem, extend } = await team('an outside store')
  await done(extend(ann, 'monday'))
  const beganMs = simulation.nowMs
  assert.deepEqual(await done(extend(cem, 'alone', { catchUp: 'none' })), ['alone'])
  assert.ok(simulation.nowMs - beganMs < 1000)
  await assert.rejects(done(extend(cem, 'refused')), { code: 'VAULT_UNKNOWN' })
  await done(extend(cem, 'forced', { catchUp: 'best-effort' }))
  assert.deepEqual(await done(extend(cem, 'later')), ['alone', 'forced', 'later'])
})

test('a holder that keeps its lock is refused once, and can write when the changes have arrived', async () => {
  const { simulation, done, ann, cem, extend } = await team('an outside store')
  await done(extend(ann, 'monday'))
  await done(cem.cluster.lock('plan'))
  const theirs = await cem.vault.get('plan')
  simulation.network.healAll()
  await done(theirs.sync())
  await assert.rejects(done(theirs.set('steps', ['read before'])), { code: 'VAULT_UNKNOWN' })
  await done(theirs.set('steps', [...(theirs.get<string[]>('steps') ?? []), 'back']))
  assert.deepEqual(theirs.get('steps'), ['monday', 'back'])
})

test('a wait for missing changes ends with its signal, and frees the lock', async () => {
  const { simulation, done, ann, ben, cem, extend } = await team('an outside store')
  await done(extend(ann, 'monday'))
  const waiting = new AbortController()
  const ended = assert.rejects(extend(cem, 'back', { signal: waiting.signal }), /enough/)
  await simulation.advance(2000)
  waiting.abort(new Error('enough'))
  await simulation.complete(Promise.all([ended, ben.cluster.lock('plan')]), 1000, 'the turn')
})

test('a vault that was created under a lock is handed on too', async () => {
  const { done, cutOff, agents } = await clusterIn('an outside store')
  const [ann, , cem] = agents as [NodeAgent, NodeAgent, NodeAgent]
  const lock = await done(ann.cluster.lock('plan'))
  const vault = await done(ann.vault.create('plan'))
  await done(vault.permit(cem.id, [{ may: ['read', 'write'] }]))
  const theirs = await done(cem.vault.join('plan', { from: ann.id }))
  cutOff('cem')
  await done(vault.set('steps', 1))
  await done(lock[Symbol.asyncDispose]())
  await done(cem.cluster.lock('plan'))
  await assert.rejects(done(theirs.set('steps', 2)), { code: 'VAULT_UNKNOWN' })
})
