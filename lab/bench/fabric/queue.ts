// How long a critical mail takes from its sender's call to its handler while a million low ones wait in the same inbox and
// are being worked off. The million is written into the recipient's file beforehand: how it came there changes nothing.

import { join } from 'node:path'
import { setImmediate, setTimeout } from 'node:timers/promises'
import { MailDatabase } from '@myelin/agent/mailbox'
import { systemRandom } from '@myelin/base/system'
import { mailIdBytes } from '@myelin/mail'
import { createAgent } from '@myelin/node'
import { ipcAddress } from '@myelin/transport'
import type { Arena } from '../harness.ts'
import { temporaryFolder, temporaryPath } from '../peers/temporary.ts'

export interface QueueAmounts {
  /** Low mails that wait. */
  readonly waiting: number
  /** Critical ones of each turn. */
  readonly critical: number
}

const handledMsMax = 5

export async function queueArena({ waiting, critical }: QueueAmounts): Promise<Arena> {
  await using opened = new AsyncDisposableStack()
  const home = temporaryFolder()
  const listen = [ipcAddress(temporaryPath())]
  const sender = opened.use(await createAgent({ name: 'sender' }))
  await fill(join(home, 'mail', 'mail.db'), sender.id, waiting)
  const receiver = opened.use(await createAgent({ name: 'receiver', home, listen }))
  await sender.join(await receiver.invite({ roles: ['member'] }), { roles: ['member'] })
  // A handler that does little, but is never done at once.
  receiver.handle('data', async () => void (await setImmediate()))
  let arrived: (() => void) | undefined
  receiver.handle('echo', () => arrived?.())
  const sample = async () => {
    const times: number[] = []
    for (let i = 0; i < critical; i += 1) {
      const startMs = performance.now()
      const { promise, resolve } = Promise.withResolvers<void>()
      arrived = resolve
      await sender.send(receiver.id, 'echo', new Uint8Array(64), {
        receipt: 'none',
        priority: 'critical',
      })
      await promise
      times.push(performance.now() - startMs)
      await setTimeout(2)
    }
    const left = receiver.mail.box.stats.unread.messages
    if (left === 0 && waiting > 1) throw new Error('no low mail is left to wait behind')
    const sorted = times.toSorted((a, b) => a - b)
    return [0.5, 0.99].map((share) => sorted[Math.floor(share * (sorted.length - 1))] as number)
  }
  const title = `a critical mail handled, ${waiting.toLocaleString('en')} low ones waiting`
  const goals = [{ atMost: handledMsMax }]
  const metrics = ['p50', 'p99'].map((part) => ({ metric: `${title}, ${part}`, unit: 'ms', goals }))
  const stack = opened.move()
  return {
    contests: [{ title, metrics, contenders: [{ name: 'myelin', sample }] }],
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

async function fill(path: string, from: string, count: number): Promise<void> {
  const store = MailDatabase.open(path, { random: systemRandom })
  const nowMs = Date.now()
  const payload = new Uint8Array(64)
  for (let sequence = 1; sequence <= count; sequence += 1) {
    store.accept(from as Parameters<typeof store.accept>[0], {
      id: systemRandom.fill(new Uint8Array(mailIdBytes)),
      type: 'data',
      priority: 'low',
      sequence,
      createdMs: nowMs,
      expiresMs: nowMs + 86_400_000,
      receipt: 'none',
      isKeyed: false,
      payload,
    })
    if (sequence % 10_000 === 0) await store.settled()
  }
  await store.settled()
  await store.close()
}
