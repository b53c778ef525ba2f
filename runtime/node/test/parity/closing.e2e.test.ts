import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { type CommonAgent, createAgent } from '@myelin/node'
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
    await third.join(await peer.invite({ roles: ['member'] }), { roles: ['member'] })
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
  [['printed', false], 'taken'],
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

/** Begins work, closes the agent in the middle of it, and returns what the work has got done. */
async function closeDuring(
  agent: CommonAgent,
  begin: (work: () => Promise<void>) => Promise<unknown>,
): Promise<unknown[]> {
  const orders = await agent.vault.open('orders')
  const events: unknown[] = []
  await begin(async () => {
    events.push('began')
    await eventually(() => agent.closeSignal.aborted)
    await sleep(200)
    events.push(await codeOf(() => orders.set('order', 'paid')))
  })
  await eventually(() => events.length > 0)
  await agent.close()
  return events
}

const finished = ['began', 'ok']

bothWays(
  'close lets a handler of mail write to a vault, and gives it no further mail',
  ({ agent, peer }) =>
    closeDuring(agent, async (work) => {
      await agent.handle('json', async () => {
        const working = work()
        await eventually(() => agent.closeSignal.aborted)
        await peer.mail.send('office', 'json', 2, { receipt: 'stored' })
        await working
      }).ready
      await peer.mail.send('office', 'json', 1)
    }),
  finished,
)

bothWays(
  'close lets a running step end, and the job is done',
  async ({ agent, peer }) => {
    let job: { result(): Promise<unknown> } | undefined
    const events = await closeDuring(agent, async (work) => {
      await agent.jobs.work('order', (running) => running.step('pay', work)).ready
      job = await peer.jobs.submit('order', 1)
    })
    return [events, await codeOf(() => job?.result())]
  },
  [finished, 'ok'],
)

bothWays(
  'close lets a loop finish its mail, and gives it no further one',
  async ({ agent, owner, peer }) => {
    const events = await closeDuring(agent, async (work) => {
      for (const order of [1, 2])
        await peer.mail.send('office', 'json', order, { receipt: 'stored' })
      void (async () => {
        for await (const _ of agent.mail.inbox()) await work()
      })()
    })
    await owner.close()
    await using again = await createAgent({ home: owner.configuration.home })
    return [events, (await again.mail.inbox().next())?.payload]
  },
  [finished, 2],
)

bothWays(
  'close lets a loop finish its message of a group',
  ({ agent, peer }) =>
    closeDuring(agent, async (work) => {
      const group = await agent.groups.create('team')
      await group.invite(peer.id)
      await eventually(async () => (await peer.groups.invitations()).length > 0)
      const joined = await peer.groups.join('team', { from: agent.id })
      await joined.send('text', Uint8Array.of(1))
      void (async () => {
        for await (const _ of group.inbox()) await work()
      })()
    }),
  finished,
)

bothWays(
  'close lets a loop finish its message of a retained topic',
  ({ agent, peer }) =>
    closeDuring(agent, async (work) => {
      await peer.topics.retain('orders')
      await peer.topics.publish('orders', Uint8Array.of(1))
      const inbox = await agent.topics.inbox('orders', { from: peer.id })
      void (async () => {
        for await (const _ of inbox) await work()
      })()
    }),
  finished,
)

bothWays(
  'a closing agent answers the request that it has begun, and refuses the next',
  async ({ agent, peer }) => {
    let [first, second]: (Promise<string> | undefined)[] = []
    const ask = () => codeOf(() => peer.request('office', 'json', 1))
    const events = await closeDuring(agent, async (work) => {
      await agent.handle('json', work).ready
      first = ask()
      agent.closeSignal.addEventListener('abort', () => (second = sleep(50).then(ask)))
    })
    return [events, await first, await second]
  },
  [finished, 'ok', 'FABRIC_NO_HANDLER'],
)

bothWays(
  'close with drainMs 0 waits for no step',
  async ({ agent }) => {
    const began = Promise.withResolvers<AbortSignal>()
    await agent.jobs.work('order', (job) =>
      job.step('pay', async () => {
        began.resolve(job.signal)
        await once(job.signal, 'abort')
      }),
    ).ready
    await agent.jobs.submit('order', 1)
    const signal = await began.promise
    await agent.close({ drainMs: 0 })
    await eventually(() => signal.aborted)
    return signal.reason.code
  },
  'JOB_CLOSED',
)

bothWays(
  'an agent that stops waits for the steps and loops of its programs',
  async ({ agent, owner, peer }) => {
    const orders = await agent.vault.open('orders')
    const events: unknown[] = []
    const work = async (pauseMs: number) => {
      events.push('began')
      await eventually(() => owner.closeSignal.aborted)
      await sleep(pauseMs)
      events.push(await codeOf(() => orders.set('order', 'paid')))
    }
    await agent.jobs.work('order', (job) => job.step('pay', () => work(200))).ready
    await agent.jobs.submit('order', 1)
    await peer.mail.send('office', 'json', 1, { receipt: 'stored' })
    void (async () => {
      for await (const _ of agent.mail.inbox()) await work(600)
    })()
    await eventually(() => events.length === 2)
    await owner.close()
    return events
  },
  ['began', 'began', 'ok', 'ok'],
)

for (const closer of ['agent', 'owner'] as const)
  bothWays(
    `when the ${closer} closes, a workflow goes to another worker between two steps`,
    async (scene) => {
      const { agent, peer, meet } = scene
      const events: string[] = []
      const workAs = (name: string, at: CommonAgent) =>
        at.jobs.work('order', async (job) => {
          await job.step('pay', async () => {
            events.push(`${name} pays`)
            await eventually(() => scene[closer].closeSignal.aborted)
            await sleep(200)
          })
          await job.step('ship', () => void events.push(`${name} ships`))
        }).ready
      await workAs('first', agent)
      const job = await peer.jobs.submit('order', 1)
      await eventually(() => events.length > 0)
      const other = await meet('other')
      await other.join(await peer.invite({ roles: ['member'] }), { roles: ['member'] })
      await workAs('second', other)
      await scene[closer].close()
      await job.result()
      return events
    },
    ['first pays', 'second ships'],
  )
