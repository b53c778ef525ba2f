// Retained topics in the home of their publisher, and what readers store in theirs.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { restoreFolder, saveFolder } from '@myelin/node'
import { storeSuite } from './store-suite.ts'
import { payloadsOf, publish, take, topicScene } from './topic-scene.ts'

storeSuite()

test('subscribers get a retained publication too, and other topics stay plain', async (t) => {
  const { ann, bob } = await topicScene(t)
  await ann.topics.retain('news/*')
  using live = bob.topics.subscribe('news/*')
  await live.ready
  assert.deepEqual(await publish(ann, 'news/ai', 1), [{ delivered: 1, failed: [], cursor: 1 }])
  assert.equal((await live.next()).value?.payload, 1)
  await assert.rejects(publish(ann, 'news', 1), { code: 'FABRIC_NO_SUBSCRIBER' })
  const some = ann.topics.publish('news/ai', new Uint8Array(1), { isFor: () => false })
  await assert.rejects(some, { code: 'FABRIC_OPTION' })
  await assert.rejects(ann.topics.retain('news/ai'), { code: 'TOPIC_INPUT' })
  await ann.topics.forget('news/*')
  assert.deepEqual(await publish(ann, 'news/ai', 2), [{ delivered: 1, failed: [] }])
})

test('a publisher gives a reader only what its roles let it receive', async (t) => {
  const { ann: first, bob, restrict } = await topicScene(t)
  const ann = await restrict(first, bob)
  await ann.topics.retain('news/*')
  await publish(ann, 'news/secret', 'no')
  await publish(ann, 'news/ai', 'yes')
  const [next] = await take(await bob.topics.inbox('news/*', { from: ann.id }), 1)
  assert.deepEqual([next?.payload, next?.gap], ['yes', { reason: 'forbidden', count: 1 }])
})

test('a publisher that goes back to an old copy makes its readers begin again', async (t) => {
  let { ann, bob, boot, folder } = await topicScene(t)
  const [store, copy] = [join(folder, 'ann/topics'), join(folder, 'copy')]
  await ann.topics.retain('news')
  await publish(ann, 'news', 'kept')
  await ann.close()
  cpSync(store, copy, { recursive: true })
  ann = await boot('ann')
  await publish(ann, 'news', 'lost')
  {
    using reader = await bob.topics.inbox('news', { from: ann.id })
    await take(reader, 2)
  }
  await ann.close()
  rmSync(store, { recursive: true })
  cpSync(copy, store, { recursive: true })
  ann = await boot('ann')
  await publish(ann, 'news', 'second', 'third')
  const taken = await take(await bob.topics.inbox('news', { from: ann.id }), 3)
  assert.deepEqual(payloadsOf(taken), ['kept', 'second', 'third'])
  assert.deepEqual(taken[0]?.gap, { reason: 'reset' })
})

test('a restored publisher gives no cursor twice, and its readers get a gap', async (t) => {
  let { ann, bob, boot, folder } = await topicScene(t)
  const [home, backup] = [join(folder, 'ann'), join(folder, 'backup')]
  const restore = async (after: string) => {
    await ann.close()
    renameSync(home, after)
    await restoreFolder({ from: backup, folder: home, after })
    ann = await boot('ann')
  }
  const read = async (name: string, count: number, after?: number) => {
    using reader = await bob.topics.inbox('news', { from: ann.id, name, after })
    const taken = await take(reader, count)
    return taken.map(({ payload, gap }) => `${gap ? `${gap.reason} ` : ''}${payload}`).join()
  }
  await ann.topics.retain('news')
  await publish(ann, 'news', 'a', 'b')
  await read('early', 1)
  await saveFolder({ folder: home, target: backup })
  await publish(ann, 'news', 'lost', 'lost')
  await read('ahead', 4)
  await restore(join(folder, 'first'))
  await publish(ann, 'news', 'c', 'd', 'e')
  assert.equal(await read('saved', 3, 4), 'reset c,d,e')
  assert.equal(await read('ahead', 3), 'reset c,d,e')
  assert.equal(await read('early', 3), 'b,reset c,d')
  const saved = (await ann.topics.retained()).topics[0]?.last
  await restore(join(folder, 'second'))
  await publish(ann, 'news', 'f')
  assert.equal(await read('saved again', 1, saved), 'reset f')
  await ann.topics.retain('news', { bytesMax: 1024 })
  await publish(ann, 'news', 'x'.repeat(1000))
  assert.match(await read('late', 1, 1), /^reset x/)
})

test('a topic that is retained again continues behind its last cursor', async (t) => {
  const { ann } = await topicScene(t)
  await ann.topics.retain('news/ai')
  await publish(ann, 'news/ai', 'a', 'b')
  await ann.topics.forget('news/ai')
  for (const topic of ['news/*', 'other']) await ann.topics.retain(topic)
  await publish(ann, 'news/ai', 'c', 'd', 'e')
  const first = async (after: number) => {
    const [one] = await take(await ann.topics.inbox('news/ai', { name: `${after}`, after }), 1)
    return [one?.payload, one?.cursor, one?.gap]
  }
  assert.deepEqual(await first(2), ['c', 3, undefined])
  assert.deepEqual(await first(1), ['c', 3, { reason: 'reset' }])
  assert.equal((await publish(ann, 'other', 1))[0]?.cursor, 1)
})

test('a publication that kills its reader becomes a dead letter, and no other does', async (t) => {
  const { ann, boot, folder } = await topicScene(t)
  await ann.topics.retain('news')
  await publish(ann, 'news', 'before', 'poison', 'after')
  await ann.close()
  const program = `
    import { createAgent } from '@myelin/node'
    await using agent = await createAgent({ home: process.argv[1] })
    for await (const one of await agent.topics.inbox('news', { attemptsMax: 2 })) {
      if (one.payload === 'poison') process.kill(process.pid, 'SIGKILL')
      if (one.payload === 'after') await one.ack().then(() => agent.close())
    }`
  const words = ['--conditions=@myelin/source', '--input-type=module', '-e', program]
  const run = () =>
    spawnSync(process.execPath, [...words, join(folder, 'ann')], { timeout: 30_000 })
  let kills = 0
  while (kills < 5 && run().signal === 'SIGKILL') kills += 1
  assert.ok(kills === 2 || kills === 3, `it was killed ${kills} times`)
  const { topics } = await boot('ann')
  const dead = await topics.inbox('news', { deadLetters: true })
  assert.deepEqual(payloadsOf(await take(dead, 1)), ['poison'])
  assert.equal(await dead.next({ timeoutMs: 0 }), undefined)
  assert.equal(await (await topics.inbox('news')).next({ timeoutMs: 0 }), undefined)
})

test('with a damaged list, no publication is reported as done', async (t) => {
  const { ann, boot, folder } = await topicScene(t)
  await ann.topics.retain('news')
  await ann.close()
  writeFileSync(join(folder, 'ann/topics/retained.json'), '{')
  const again = await boot('ann')
  const publishing = again.topics.publish('news', 1, { type: 'json', ifUnheard: 'ignore' })
  await assert.rejects(publishing, /retained\.json in the home cannot be read/)
})

test('a reader waits for a publisher that it cannot call', async (t) => {
  const { bob, boot } = await topicScene(t)
  const laptop = await boot('laptop', { listen: [] })
  await laptop.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  await laptop.topics.retain('news')
  await publish(laptop, 'news', 1)
  await laptop.close()
  const reader = await bob.topics.inbox('news', { from: 'laptop' })
  await (await boot('laptop', { listen: [] })).connect(bob.id)
  assert.deepEqual(payloadsOf(await take(reader, 1)), [1])
})

test('pages fit a reader that takes only small messages', async (t) => {
  const { ann, bob, boot } = await topicScene(t)
  await bob.close()
  const small = await boot('bob', { limits: { messageBytesMax: 128 * 1024 } })
  await ann.topics.retain('news')
  const sizes = [...Array(20).fill(10_000), 200_000, 1]
  await Promise.all(sizes.map((size) => ann.topics.publish('news', new Uint8Array(size))))
  const last = (await take(await small.topics.inbox('news', { from: ann.id }), 21)).at(-1)
  assert.deepEqual([last?.cursor, last?.gap], [22, { reason: 'dropped', count: 1 }])
})

test('a reader of dead letters sets no cursor, and a loop of releases lets timers run', async (t) => {
  const { ann } = await topicScene(t)
  await ann.topics.retain('news')
  await publish(ann, 'news', 'old')
  ;(await ann.topics.inbox('news', { deadLetters: true }))[Symbol.dispose]()
  const reader = await ann.topics.inbox('news', { after: 'now' })
  await publish(ann, 'news', 'new')
  setTimeout(() => reader[Symbol.dispose](), 20)
  const seen = new Set()
  for await (const { payload, release } of reader) seen.add(release() && payload)
  assert.deepEqual([...seen], ['new'])
})

test('the dead letters of a reader have a limit in bytes', async (t) => {
  const { ann } = await topicScene(t)
  await ann.topics.retain('news')
  using reader = await ann.topics.inbox('news')
  for (let count = 0; count < 10; count += 1) {
    await ann.topics.publish('news', new Uint8Array(8_000_000))
    await (await reader.next())?.refuse()
  }
  const [{ deadLetters, deadLettersDropped } = {}] = (await ann.topics.retained()).readers
  assert.deepEqual([deadLetters, deadLettersDropped], [8, 2])
  assert.ok((await ann.health()).lines.some(({ says }) => says.endsWith('has deleted 2 more')))
})
