// A peer for programs that leave streams without finishing them.

import { text } from 'node:stream/consumers'
import { createAgent, registerBytes, type SessionStream } from '@myelin/node'

/**
 * `run` gets an invitation to the agent `store`, which takes the streams `upload` and `download`. The request
 * `outcome` waits until the last of them has ended, and `fetch` until `store` has read the program's stream `file`.
 * Resolves with what `store` has read of each, or the code of its error.
 */
export async function streamOutcomes(run: (invitation: string) => unknown): Promise<string[]> {
  await using store = await createAgent({ name: 'store', listen: ['/ip4/127.0.0.1/tcp/0'] })
  const outcomes: string[] = []
  let next = Promise.withResolvers<SessionStream>()
  const note = async (stream: SessionStream): Promise<void> => {
    outcomes.push(await text(stream).catch(({ code }) => code))
  }
  for (const type of ['outcome', 'fetch']) registerBytes(store, type)
  store.handleStream('upload', (stream) => next.resolve(stream))
  store.handleStream('download', (stream) => {
    stream.write('all')
    stream.finish()
    next.resolve(stream)
  })
  store.handle('outcome', async () => {
    await note(await next.promise)
    next = Promise.withResolvers()
  })
  store.handle('fetch', async ({ from }) => await note(await store.stream(from, 'file')))
  await run(await store.invite())
  return outcomes
}
