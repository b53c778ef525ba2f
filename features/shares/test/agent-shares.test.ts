// The bounds of an agent's shares, with more peers and time than whole agents can afford.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AgentId } from '@myelin/identity'
import { VirtualClock } from '@myelin/testkit'
import { Shares, type ShareTerms } from '../src/feature/agent-shares.ts'
import type { SharesHost } from '../src/feature/host.ts'
import type { Link } from '../src/link.ts'
import { readLine, writeLine } from '../src/protocol.ts'
import type { Service } from '../src/service.ts'
import { StreamLink } from '../src/stream-link.ts'
import { streamPair } from './memory-links.ts'

const slow = { tags: ['slow'] }
const peers = [...'abcde'] as AgentId[]
const hold: Service['serve'] = async ({ link }) => {
  await writeLine(link, {})
  await link.reader.read()
}

function sharing() {
  const [clock, audited] = [new VirtualClock(), [] as string[]]
  const audit = {
    record: async (one: { fields: { event: string } }) => audited.push(one.fields.event),
  }
  const host = {
    clock,
    core: { audit },
    fabric: { sessionsWith: () => [{ roles: [] }] },
    guard: { rules: {}, permits: () => true },
    judge: { isShut: () => false },
  }
  const shares = new Shares(host as unknown as SharesHost, () => [])
  const add = (terms: Partial<ShareTerms> = {}, serve = hold) =>
    shares.add(
      { kind: 'mcp', name: 'it', peers, roles: [], nameOf: String, tell() {}, ...terms },
      () => ({ serve }),
    )
  const dial = (peer: string) => {
    const [near, far] = streamPair()
    void shares.accept(far, peer as AgentId)
    return new StreamLink(near)
  }
  const connect = async (peer: string, kind = 'mcp') => {
    const link = dial(peer)
    await writeLine(link, { kind, name: 'it' })
    await readLine(link, {})
    return link
  }
  return { clock, audit, audited, shares, add, dial, connect }
}

for (const [terms, each] of [
  [{ kind: 'mcp' }, 8],
  [{ kind: 'port' }, 512],
  [{ kind: 'files' }, 4],
  [{ kind: 'port', connectionsMax: 1 }, 1],
] as const)
  test(
    `${terms.kind}: a peer has ${each} connections, and all have four times as many`,
    slow,
    async () => {
      const { clock, shares, add, connect } = sharing()
      await add(terms)
      const [links, busy] = [[] as Link[], { code: 'SHARE_BUSY' }]
      for (const peer of 'abcd') {
        for (let count = 0; count < each; count += 1) links.push(await connect(peer, terms.kind))
        await assert.rejects(connect(peer, terms.kind), busy)
      }
      await assert.rejects(connect('e', terms.kind), busy)
      await assert.rejects(connect('stranger', terms.kind), { code: 'SHARE_REFUSED' })
      links[0]!.close()
      await clock.advance(0)
      await connect('e', terms.kind)
      await assert.rejects(connect('a', terms.kind), busy)
      assert.match(shares.health()[0]!.says, new RegExp(`connections: ${4 * each}$`))
      await shares.close()
    },
  )

test('refusals reach the audit log at a bounded rate', slow, async () => {
  const { clock, audited, connect } = sharing()
  for (const recorded of [20, 25]) {
    for (let count = 0; count < 30; count += 1) await assert.rejects(connect('a'))
    assert.deepEqual(audited, Array(recorded).fill('refused'))
    await clock.advance(1000)
  }
})

test('a peer has 30 s to name its share', slow, async () => {
  const { clock, dial } = sharing()
  const refused = readLine(dial('a'), {}).catch(() => clock.monotonicMs())
  const endMs = clock.monotonicMs() + 30_000
  await clock.advance(60_000)
  assert.equal(await refused, endMs)
})

test('a connection that cannot be audited is not served, and learns no path', slow, async () => {
  const { audit, shares, add, connect } = sharing()
  await add()
  audit.record = () => Promise.reject(Object.assign(new Error('/ann/audit'), { code: 'ENOSPC' }))
  await assert.rejects(connect('a'), { message: 'the share has failed (ENOSPC); ask its owner' })
  assert.match(shares.health()[1]!.says, /\/ann\/audit/)
})

test('an agent has 256 shares, and ending one twice leaves its successor', slow, async () => {
  const { add, connect } = sharing()
  const first = await add()
  for (let count = 1; count < 256; count += 1) await add({ name: `s${count}` })
  await assert.rejects(add({ kind: 'port' }), /at most 256/)
  await first[Symbol.asyncDispose]()
  await add()
  await first[Symbol.asyncDispose]()
  await connect('a')
})
