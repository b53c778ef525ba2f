import { MyelinError } from '@myelin/base'
import { Refusal } from '@myelin/fabric'
import { eventually } from '@myelin/testkit'
import { bothWays, codeOf } from './both-ways.ts'

bothWays(
  'many messages arrive in their order, and a loop reads them',
  async ({ agent, peer }) => {
    const atPeer: unknown[] = []
    peer.handle('json', ({ payload }) => void atPeer.push(payload))
    await agent.sendMany('peer', 'json', [1, 2, 3])
    await eventually(() => atPeer.length === 3)
    const reader = agent.messages('json')
    await agent.health()
    await peer.sendMany('office', 'json', [4, 5])
    const read = []
    for await (const { payload, from } of reader)
      if (read.push([payload, from === peer.id]) === 2) break
    await agent.health()
    return [atPeer, read, await codeOf(() => peer.request('office', 'json', 6))]
  },
  [
    [1, 2, 3],
    [
      [4, true],
      [5, true],
    ],
    'FABRIC_NO_HANDLER',
  ],
)

bothWays(
  'a handler learns the priority and the time of a message',
  async ({ agent, peer }) => {
    const start = Date.now()
    await agent.handle('json', ({ priority, timestampMs }) => [priority, timestampMs >= start - 5])
      .ready
    return (await peer.request('office', 'json', 1, { priority: 'high' })).payload
  },
  ['high', true],
)

bothWays(
  'a handler learns whether the sender waits for it',
  async ({ agent, peer }) => {
    const awaited: unknown[] = []
    await agent.handle('json', ({ isAwaited }) => void awaited.push(isAwaited === true)).ready
    await peer.send('office', 'json', 1)
    await peer.request('office', 'json', 2)
    await peer.send('office', 'json', 3, { delivery: 'at-least-once' })
    await peer.mail.send('office', 'json', 4, { receipt: 'read' })
    return awaited
  },
  [false, true, true, true],
)

bothWays(
  'refused mail is a dead letter, which is revived or forgotten',
  async ({ agent, peer }) => {
    const handled: unknown[] = []
    let isOpen = false
    await agent.handle('json', ({ payload }) => {
      if (!isOpen) throw new Refusal('closed')
      handled.push(payload)
    }).ready
    for (const order of ['tea', 'cake'])
      await codeOf(() => peer.mail.send('office', 'json', order, { receipt: 'read' }))
    const { box } = agent.mail
    const letters = await box.deadLetters()
    const [tea = 0, cake = 0] = letters.map(({ number }) => number)
    const later = (await box.deadLetters(tea)).map(({ number }) => number === cake)
    isOpen = true
    const ended = [await box.revive(tea), await box.forget(cake), await box.forget(cake)]
    await eventually(() => handled.length === 1)
    const payloads = letters.map(({ mail }) => Buffer.from(mail.payload).toString())
    return { payloads, later, ended, handled, left: await box.deadLetters() }
  },
  {
    payloads: ['"tea"', '"cake"'],
    later: [true],
    ended: [true, true, false],
    handled: ['tea'],
    left: [],
  },
)

bothWays(
  'an abort ends the wait for a receipt, and the loop over a topic',
  async ({ agent }) => {
    const signal = AbortSignal.timeout(200)
    using reader = agent.topics.subscribe('news', { signal })
    return await Promise.all([
      codeOf(() => agent.mail.send('peer', 'json', 1, { receipt: 'read', signal })),
      codeOf(() => reader.next()),
    ])
  },
  [23, 23],
)

bothWays(
  'a program joins, disconnects and connects',
  async ({ agent, peer }) => {
    const id = await agent.join(await peer.invite({ roles: ['member'] }), { roles: ['member'] })
    await agent.disconnect(peer.id)
    const without = (await agent.peers()).length
    const { name } = await agent.connect(peer.id)
    return [id === peer.id, without, name, agent.mesh, await codeOf(() => agent.join('no token'))]
  },
  [true, 0, 'peer', undefined, 'NODE_JOIN'],
)

bothWays(
  'mail has the bytes that its buffer had at the call',
  async ({ agent, peer }) => {
    const got: unknown[] = []
    peer.handle('data', ({ payload }) => void got.push(payload[0]))
    const reused = new Uint8Array(1)
    const send = (byte: number) =>
      agent.mail.send('peer', 'data', reused.fill(byte), { receipt: 'read' })
    await Promise.all([1, 2, 3].map(send))
    return got
  },
  [1, 2, 3],
)

bothWays(
  'a time limit may be infinite, or a fraction',
  async ({ agent, peer }) => {
    peer.handle('json', ({ deadlineMs }) => deadlineMs - Date.now() > 23 * 3_600_000)
    const isLong = async (options: object) =>
      (await agent.request('peer', 'json', 1, options)).payload
    return [
      await isLong({ timeoutMs: Infinity }),
      await isLong({ stallMs: Infinity }),
      await isLong({ stallMs: 30_000.5 }),
      await codeOf(() => agent.mail.send('peer', 'json', 1, { ttlMs: 30_000.5 })),
    ]
  },
  [true, true, false, 'ok'],
)

bothWays(
  'a broadcast keeps its place among messages',
  async ({ agent, peer }) => {
    const got: unknown[] = []
    peer.handle('json', ({ payload }) => void got.push(payload))
    await Promise.all([
      agent.send('peer', 'json', 1),
      agent.broadcast('json', 2),
      agent.send('peer', 'json', 3),
    ])
    await eventually(() => got.length === 3)
    return got
  },
  [1, 2, 3],
)

bothWays(
  'the sender of a request gets the reason and the data of a refusal, and of no other error',
  async ({ agent, peer }) => {
    const why = { reason: 'out_of_stock', data: { left: 3, item: 'tea' } }
    const errors = [
      new Refusal('no', why),
      new MyelinError('SHOP_STORE', 'no', why),
      new Refusal('no', { ...why, data: { a: 'a'.repeat(600), b: 'b'.repeat(600) } }),
      new Refusal('no', { reason: 'Out of stock' }),
      new Refusal('no', { ...why, data: { nested: {} as never, left: 0 } }),
    ]
    const refuse = ({ payload }: { payload: unknown }) => Promise.reject(errors[Number(payload)])
    peer.handle('json', refuse)
    await agent.handle('json', refuse).ready
    const read = ({ reason, data }: MyelinError) => [reason, data]
    const askAll = (ask: (index: number) => Promise<unknown>) =>
      Promise.all(errors.map((_, index) => ask(index).catch(read)))
    return [
      await askAll((index) => agent.request('peer', 'json', index)),
      await askAll((index) => peer.request('office', 'json', index)),
    ]
  },
  Array(2).fill([
    ['out_of_stock', { left: 3, item: 'tea' }],
    [undefined, undefined],
    ['out_of_stock', undefined],
    [undefined, undefined],
    ['out_of_stock', { left: 0 }],
  ]),
)
