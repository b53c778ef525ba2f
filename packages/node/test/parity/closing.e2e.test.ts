import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '@myelin/testkit'
import { bothWays, codeOf } from './both-ways.ts'

bothWays(
  'close lets the writes to a vault finish',
  async ({ agent }) => {
    const vault = await agent.vault.open('shop')
    const writes = [
      () => vault.set('a', 1),
      () => vault.add('b', 1),
      () => vault.transaction((one) => one.set('c', 1)),
      () => vault.transaction(async (one) => one.set('d', await one.get('a'))),
    ].map(codeOf)
    await agent.close()
    return await Promise.all(writes)
  },
  ['ok', 'ok', 'ok', 'ok'],
)

bothWays(
  'close lets more messages leave than the window of the door holds',
  async ({ agent, peer }) => {
    let count = 0
    peer.handle('data', () => void count++)
    const send = () => codeOf(() => agent.send('peer', 'data', new Uint8Array(50_000)))
    const sent = Array.from({ length: 300 }, send)
    await agent.close()
    const codes = new Set(await Promise.all(sent))
    await eventually(() => count === 300 || codes.size > 1)
    return [...codes]
  },
  ['ok'],
)

bothWays(
  'close lets a message to a group be stored, and mail without a receipt',
  async ({ agent }) => {
    const group = await agent.groups.create('team')
    const sent = [
      () => group.send('text', Uint8Array.of(1)),
      () => agent.mail.send('peer', 'json', 1, { receipt: 'none' }),
    ].map(codeOf)
    await agent.close()
    return await Promise.all(sent)
  },
  ['ok', 'ok'],
)

const fileBytes = 3_000_000
const lengthOf = async (chunks: AsyncIterable<Uint8Array>) =>
  Buffer.concat(await Array.fromAsync(chunks)).length

bothWays(
  'close lets a finished stream arrive',
  async ({ agent, peer }) => {
    const read = Promise.withResolvers()
    peer.handleStream('file', (stream) => lengthOf(stream).then(read.resolve, read.resolve))
    const stream = await agent.stream('peer', 'file')
    stream.write(new Uint8Array(fileBytes))
    stream.finish()
    await agent.close()
    return await read.promise
  },
  fileBytes,
)

bothWays(
  'close lets the answer of a running stream handler arrive',
  async ({ agent, peer }) => {
    const began = Promise.withResolvers<void>()
    await agent.handleStream('file', async (stream) => {
      began.resolve()
      await eventually(() => agent.closeSignal.aborted)
      stream.write(new Uint8Array(fileBytes))
      stream.finish()
    }).ready
    const stream = await peer.stream('office', 'file')
    stream.finish()
    const read = lengthOf(stream).catch((error: unknown) => error)
    await began.promise
    await agent.close()
    return await read
  },
  fileBytes,
)

bothWays(
  'close gives no lock away while its handler is running',
  async ({ agent, owner, peer, meet }) => {
    const third = await meet('third')
    await third.join(await peer.invite())
    const members = [owner, peer, third]
    await Promise.all(members.map(({ cluster }) => cluster.start(members.map(({ id }) => id))))
    const events: unknown[] = []
    const began = Promise.withResolvers<void>()
    await agent.handle('json', async () => {
      await using lock = await agent.cluster.lock('printer')
      began.resolve()
      await sleep(1500)
      events.push(['printed', lock.signal.aborted])
    }).ready
    await peer.send('office', 'json', 1)
    await began.promise
    const locking = peer.cluster.lock('printer').then(() => events.push('taken'))
    await Promise.all([agent.close(), locking])
    return events
  },
  [['printed', true], 'taken'],
)

bothWays(
  'close lets a job be submitted',
  async ({ agent }) => {
    await agent.jobs.queues()
    const submitted = codeOf(() => agent.jobs.submit('mail', 1))
    await agent.close()
    return await submitted
  },
  'ok',
)
