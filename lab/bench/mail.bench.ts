// Mail of 1 KiB beside NATS JetStream (docs/guides/messages/mail.md). Both confirm a mail when it is synced to the same disk, have
// the same number in flight, and hand it to a recipient in another process, which acknowledges it. Myelin also keeps
// the mail on the sender's disk, encrypts it and signs the receipt.

import { describeError } from '@myelin/base'
import { type Bench, type Contest, defineBench, type Goal } from './harness.ts'
import { openRoute, type Route } from './mail/route.ts'

const peer = 'nats jetstream'
const goalsByFlying: ReadonlyMap<number, readonly Goal[]> = new Map([
  [1, [{ peer, atLeast: 0.5 }]],
  [100, [{ peer, atLeast: 7 }]],
  [4000, [{ peer, atLeast: 3 }]],
])

export const bench: Bench = defineBench({
  name: 'mail',
  summary: 'Mail that is synced to disk before it is confirmed, beside NATS JetStream.',
  async open({ isQuick = false, note }) {
    await using opened = new AsyncDisposableStack()
    const routes = new Map<string, Route>([['myelin', opened.use(await openRoute('myelin'))]])
    try {
      routes.set(peer, opened.use(await openRoute('jetstream')))
    } catch (error) {
      note?.(`${peer} is left out: ${describeError(error)}`)
    }
    const contests = [...goalsByFlying].map(([flying, goals]): Contest => {
      const title = `1 KiB stored, ${flying.toLocaleString('en-US')} in flight`
      return {
        title,
        metrics: [
          { metric: title, unit: 'mails/s', goals },
          { metric: `${title}, processor time`, unit: 'µs' },
        ],
        contenders: [...routes].map(([name, route]) => ({
          name,
          sample: () => route.sample(flying, isQuick ? 20 : 1000),
        })),
      }
    })
    const stack = opened.move()
    return { contests, [Symbol.asyncDispose]: () => stack.disposeAsync() }
  },
})
