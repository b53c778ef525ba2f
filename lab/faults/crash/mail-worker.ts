// Takes mails, sends mails, ends some of both, and tells each that it has promised, until it is killed.

import { systemRandom } from '@myelin/base/system'
import { mailPriorities } from '@myelin/mail'
import { answer } from './answer.ts'
import { digestOf, type MailAnswer, openMail, peer } from './mail.ts'

const store = openMail(process.argv[2] ?? '')
const next = new Map(store.outboxLanes().map((lane) => [lane.priority, lane.next]))
const tell = (value: MailAnswer) => answer(value)
await Promise.all(Array.from({ length: 16 }, work))

async function work(): Promise<never> {
  for (;;) {
    const priority = mailPriorities[Math.floor(Math.random() * 4)] ?? 'low'
    const payload = systemRandom.fill(new Uint8Array(Math.random() * 2000))
    const isIncoming = Math.random() < 0.5
    const sequence = next.get(priority) ?? 1
    const mail = {
      id: systemRandom.fill(new Uint8Array(16)),
      type: 'data',
      priority,
      sequence,
      createdMs: 1,
      expiresMs: 2,
      receipt: 'stored',
      isKeyed: false,
      payload,
    } as const
    let place: string
    let end: () => unknown
    if (isIncoming) {
      const cursor = store.accept(peer, mail)
      place = `in ${cursor}`
      end = () => store.finish(cursor)
    } else {
      next.set(priority, sequence + 1)
      store.post(peer, mail)
      place = `out ${priority} ${sequence}`
      end = () => store.confirm({ to: peer, priority }, [sequence])
    }
    await store.settled()
    tell({ mail: place, state: 'kept', sha256: digestOf(payload) })
    if (Math.random() < 0.3) continue
    tell({ mail: place, state: 'ending' })
    end()
    await store.settled()
    tell({ mail: place, state: 'ended' })
  }
}
