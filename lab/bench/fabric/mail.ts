// Mail of 1 KiB that is on the recipient's disk before its sender hears so, within one process and between two, with
// many mails in flight. The bench `mail` compares it with NATS JetStream.

import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createAgent } from '@myelin/node'
import { ipcAddress } from '@myelin/transport'
import type { Arena, Contender } from '../harness.ts'
import { payloadsOf } from '../peers/payloads.ts'
import { temporaryFolder, temporaryPath } from '../peers/temporary.ts'
import { agentsAround, closeAgents } from './agents.ts'

export interface MailAmounts {
  readonly mails: number
  /** Under way at once. */
  readonly flyingMax: number
}

const payloads = payloadsOf(1024)

export async function mailArena({ mails, flyingMax }: MailAmounts): Promise<Arena> {
  await using opened = new AsyncDisposableStack()
  const sampleOf = (send: (payload: Uint8Array) => Promise<unknown>) => async () => {
    const startMs = performance.now()
    const one = async (first: number) => {
      for (let i = first; i < mails; i += flyingMax)
        await send(payloads[i % payloads.length] as Uint8Array)
    }
    await Promise.all(Array.from({ length: flyingMax }, (_, i) => one(i)))
    return [(mails / (performance.now() - startMs)) * 1000]
  }
  const folder = temporaryFolder()
  const agents = await agentsAround(1, {
    listen: ipcAddress(temporaryPath()),
    homeOf: (name) => join(folder, name),
  })
  opened.defer(() => closeAgents(agents))
  const [receiver, sender] = agents as [(typeof agents)[0], (typeof agents)[0]]
  receiver.handle('data', () => {})
  const send = (payload: Uint8Array) =>
    sender.send(receiver.id, 'data', payload, { receipt: 'stored' })
  const contenders: Contender[] = [{ name: 'myelin', sample: sampleOf(send) }]
  const apart = opened.use(await senderApart(folder))
  const title = '1 KiB stored at the recipient'
  const apartTitle = `${title}, which is another process`
  const goals = [{ atLeast: 20_000 }]
  const stack = opened.move()
  return {
    contests: [
      { title, metrics: [{ metric: title, unit: 'mails/s', goals }], contenders },
      {
        title: apartTitle,
        metrics: [{ metric: apartTitle, unit: 'mails/s', goals: [{ atLeast: 50_000 }] }],
        contenders: [{ name: 'myelin', sample: sampleOf(apart.send) }],
      },
    ],
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

/** An agent whose peer is another process, as users run them. */
async function senderApart(
  folder: string,
): Promise<AsyncDisposable & { send(payload: Uint8Array): Promise<unknown> }> {
  const program = join(import.meta.dirname, 'mail-recipient.ts')
  const child = fork(program, [join(folder, 'recipient'), ipcAddress(temporaryPath())])
  const ended = once(child, 'exit')
  const failed = ended.then(([code]) => {
    throw new Error(`the recipient ended with ${code}`)
  })
  failed.catch(() => {})
  const [token] = await Promise.race([once(child, 'message'), failed])
  const sender = await createAgent({ name: 'sender', home: join(folder, 'sender') })
  const id = await sender.join(String(token), { roles: ['member'] })
  return {
    send: (payload) => sender.send(id, 'data', payload, { receipt: 'stored' }),
    async [Symbol.asyncDispose]() {
      await sender.close({ drainMs: 0 })
      child.disconnect()
      await ended
    },
  }
}
