// Random histories of mail, a group and a retained topic, with restarts, absences and readers that fail.
// Each message is handled once, is a dead letter, or lies in a reported gap. READER_SEEDS runs more seeds.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import type { MessageReader, Taken } from '@myelin/mail/reading'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, freePort, SeededRandom } from '@myelin/testkit'

type Reader = MessageReader<Taken & { readonly payload: unknown }>
type Name = 'ann' | 'bob'

interface Source {
  send(ann: NodeAgent, bob: string, payload: Uint8Array): Promise<unknown>
  open(bob: NodeAgent, ann: string): Promise<Reader>
  deadLetters(bob: NodeAgent, ann: string): Promise<unknown[]>
}

const attemptsMax = 2
const numberOf = (payload: unknown) => Buffer.from(payload as Uint8Array).readUInt32BE()

async function drain(opening: Promise<Reader> | Reader): Promise<unknown[]> {
  using reader = await opening
  const payloads = []
  for (
    let one = await reader.next({ timeoutMs: 0 });
    one;
    one = await reader.next({ timeoutMs: 0 })
  )
    payloads.push(one.payload)
  return payloads
}

const sources: Record<string, Source> = {
  mail: {
    send: (ann, bob, payload) => ann.mail.send(bob, 'data', payload, { receipt: 'none' }),
    open: async (bob) => bob.mail.inbox({ attemptsMax }),
    deadLetters: async (bob) => bob.mail.box.deadLetters().map(({ mail }) => mail.payload),
  },
  group: {
    send: async (ann, _, payload) => (await ann.groups.open('team')).send('note', payload),
    open: async (bob) => (await bob.groups.open('team')).inbox({ attemptsMax }),
    deadLetters: async (bob) => drain((await bob.groups.open('team')).inbox({ deadLetters: true })),
  },
  topic: {
    send: (ann, _, payload) => ann.topics.publish('news', payload),
    open: (bob, from) => bob.topics.inbox('news', { from, attemptsMax }),
    deadLetters: (bob, from) => drain(bob.topics.inbox('news', { from, deadLetters: true })),
  },
}

/** What has happened to the messages of one source, which are numbered from 1. */
class Model {
  sent = 0
  readonly handled = new Set<number>()
  readonly refused = new Set<number>()
  readonly missed = new Set<number>()
  /** How often a reader has closed with it, or its agent has. */
  readonly failures = new Map<number, number>()

  took({ payload, gap }: Taken & { readonly payload: unknown }): number {
    const number = numberOf(payload)
    assert.ok(!this.handled.has(number) && !this.refused.has(number), `${number} has ended before`)
    assert.ok(!this.missed.has(number), `${number} was reported as missing`)
    for (let back = 1; back <= (gap?.count ?? 0); back += 1) this.missed.add(number - back)
    return number
  }

  unexplained(dead: ReadonlySet<number>): number[] {
    const all = Array.from({ length: this.sent }, (_, at) => at + 1)
    const fates = (one: number) => [this.handled, this.missed, dead].filter((set) => set.has(one))
    return all.filter((one) => fates(one).length !== 1)
  }
}

async function play(seed: number, facts: Set<string>): Promise<void> {
  const random = new SeededRandom(`readers ${seed}`)
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
  const ports = { ann: await freePort(), bob: await freePort() }
  const running: Partial<Record<Name, NodeAgent>> = {}
  const up = async (name: Name) => {
    const listen = [`/ip4/127.0.0.1/tcp/${ports[name]}`]
    const home = join(folder.path, name)
    running[name] ??= await createAgent({ name, home, listen, logger: silentLogger })
    return running[name]
  }
  const down = async (name: Name) => {
    await running[name]?.close()
    delete running[name]
  }
  await using _closing = { [Symbol.asyncDispose]: () => down('ann').then(() => down('bob')) }
  const [ann, bob] = await meet(await up('ann'), await up('bob'))
  const all = Object.entries(sources).map(([name, source]) => ({
    name,
    source,
    model: new Model(),
  }))

  const send = async ({ source, model }: (typeof all)[number]) => {
    const payload = Buffer.alloc(300)
    model.sent += 1
    payload.writeUInt32BE(model.sent)
    await source.send(await up('ann'), bob, payload)
  }
  const read = async ({ name, source, model }: (typeof all)[number]) => {
    using reader = await source.open(await up('bob'), ann)
    for (let left = random.between(1, 6); left > 0; left -= 1) {
      const taken = await reader.next({ timeoutMs: 30 })
      if (taken === undefined) return
      const number = model.took(taken)
      const failures = model.failures.get(number) ?? 0
      assert.ok(taken.attempts <= failures && taken.attempts < attemptsMax, `attempts of ${number}`)
      const deed = random.pick(['ack', 'ack', 'ack', 'release', 'refuse', 'fail', 'fail', 'stop'])
      facts.add(`${name} ${deed}`)
      if (deed === 'release') assert.ok(taken.release(random.pick([0, 20])))
      else if (deed === 'ack') await taken.ack().then(() => model.handled.add(number))
      else if (deed === 'refuse') await taken.refuse().then(() => model.refused.add(number))
      else {
        model.failures.set(number, failures + 1)
        return deed === 'stop' ? await down('bob') : undefined
      }
    }
  }

  for (let step = 0; step < 70; step += 1) {
    const [kind, one] = [random.between(0, 19), random.pick(all)]
    if (kind < 7) for (let count = random.pick([1, 2, 8]); count > 0; count -= 1) await send(one)
    else if (kind < 17) await read(one)
    else if (kind < 19) await down(kind === 17 ? 'ann' : 'bob')
    else await (await up('bob')).connect((await up('ann')).id)
  }

  await (await up('bob')).connect((await up('ann')).id)
  for (const one of all) {
    const { name, source, model } = one
    // A gap is reported with the next message.
    await send(one)
    using reader = await source.open(await up('bob'), ann)
    let dead = new Set<number>()
    const isExplained = async () => {
      const taken = await reader.next({ timeoutMs: 50 })
      if (taken !== undefined) model.handled.add(model.took(taken))
      await taken?.ack()
      if (taken !== undefined) return false
      dead = new Set((await source.deadLetters(await up('bob'), ann)).map(numberOf))
      return model.unexplained(dead).length === 0
    }
    await eventually(isExplained, { withinMs: 30_000, everyMs: 0 }).catch((error) => {
      assert.deepEqual(model.unexplained(dead), [], `the fate of these in ${name}`)
      throw error
    })
    const isDue = (number: number) =>
      model.refused.has(number) || (model.failures.get(number) ?? 0) >= attemptsMax
    assert.deepEqual(
      [...dead].filter((number) => !isDue(number)),
      [],
      `dead letters in ${name}`,
    )
    if (model.missed.size > 0) facts.add(`${name} gap`)
    if (dead.difference(model.refused).size > 0) facts.add(`${name} given up`)
  }
}

async function meet(ann: NodeAgent, bob: NodeAgent): Promise<[string, string]> {
  await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  await ann.topics.retain('news', { bytesMax: 2000 })
  ;(await bob.topics.inbox('news', { from: ann.id }))[Symbol.dispose]()
  await (await ann.groups.create('team', { suite: 1 })).invite(bob.id)
  await eventually(async () => (await bob.groups.invitations()).length > 0)
  await bob.groups.join('team')
  return [ann.id, bob.id]
}

test('each message is handled, is a dead letter, or lies in a reported gap', {
  timeout: 3_600_000,
}, async (t) => {
  const facts = new Set<string>()
  for (let seed = 1; seed <= Number(process.env.READER_SEEDS ?? 3); seed += 1)
    await t.test(`seed ${seed}`, () => play(seed, facts))
  const expected = Object.keys(sources).flatMap((name) => [`${name} ack`, `${name} fail`])
  assert.deepEqual(
    [...expected, 'topic gap'].filter((fact) => !facts.has(fact)),
    [],
  )
})
