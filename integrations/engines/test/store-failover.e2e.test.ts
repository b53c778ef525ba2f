// What becomes of writes and watches when a server of etcd or NATS falls silent.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { openKeyValues } from '@myelin/engines'
import { faultyLink } from '@myelin/fixtures/networks/faulty-link'
import { etcdServer, natsServer, type Server } from '@myelin/fixtures/servers/servers'
import { eventually, skipWithoutTool } from '@myelin/testkit'

const one = utf8Encode('one')
const stores = [
  { name: 'etcd', skip: skipWithoutTool('etcd'), start: etcdServer, write: '/v3/kv/txn' },
  { name: 'NATS', skip: skipWithoutTool('nats-server'), start: natsServer, write: 'HPUB $KV.' },
]

let count = 0
/** `values` begins with a link that can stall, and knows the direct way as its second server. */
async function scene(server: Server) {
  count += 1
  const url = `${server.url}/test${count}`
  const opened = new AsyncDisposableStack()
  const link = opened.use(await faultyLink(server.url))
  const direct = opened.use(await openKeyValues({ url, clock }))
  const first = await eventually(() => direct.put('values/first', one).catch(() => undefined))
  const both = url.replace('://', `://${link.host},`)
  const values = opened.use(await openKeyValues({ url: both, clock }))
  await values.get('values/first')
  /** The revisions of all writes of a key. */
  const writesOf = async (key: string) => {
    const end = await direct.put('values/end', one)
    const found: number[] = []
    for await (const change of direct.changes(first, new AbortController().signal)) {
      if (change.revision === end) break
      if (change.key === key && change.value) found.push(change.revision)
    }
    return found
  }
  return {
    link,
    direct,
    values,
    first,
    writesOf,
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  }
}

for (const { name, skip, start, write } of stores)
  test(`a server of ${name} falls silent`, { skip, concurrency: true }, async (t) => {
    await using server = await start()
    const tests = [undefined, 0].flatMap((expected) => {
      const which = expected === undefined ? 'a write' : 'a write with a condition'
      return [
        t.test(`${which} that it holds is made elsewhere, and not again later`, async () => {
          await using s = await scene(server)
          s.link.stall('requests', write)
          const revision = await s.values.put('values/a', one, expected)
          await s.direct.delete('values/a')
          await s.link.release()
          assert.deepEqual(await s.writesOf('values/a'), [revision])
        }),
        t.test(
          `${which} whose answer is lost is made once, and never said to have failed`,
          async () => {
            await using s = await scene(server)
            s.link.stall('answers', write)
            const writing = s.values.put('values/a', one, expected).catch((error) => error)
            const { revision } = await eventually(() => s.direct.get('values/a'))
            await s.direct.put('values/a', utf8Encode('two'))
            const outcome = await writing
            // etcd cannot tell it from the same write by another agent.
            if (outcome instanceof Error && name === 'etcd')
              assert.match(outcome.message, /may have taken effect/)
            else assert.equal(outcome, revision)
            assert.equal((await s.writesOf('values/a')).length, 2)
          },
        ),
      ]
    })
    const watches = t.test(
      'a watch goes on at the next server, with each change once',
      async () => {
        await using s = await scene(server)
        const stop = new AbortController()
        const seen: string[] = []
        await s.direct.put('values/a', one)
        for await (const { key } of s.values.changes(s.first, stop.signal)) {
          seen.push(key)
          if (key === 'values/c') stop.abort()
          if (key !== 'values/a') continue
          s.link.stall('answers')
          for (const next of ['values/b', 'values/b', 'values/c']) await s.direct.put(next, one)
        }
        assert.deepEqual(seen, ['values/a', 'values/b', 'values/b', 'values/c'])
      },
    )
    await Promise.all([...tests, watches])
  })
