// The handler of a stream catches its own error after half of its answer.

import { log, options, startAgent } from './kit.mjs'

await using store = await startAgent('store')
await using user = await startAgent('user')
await user.join(await store.invite())
store.handleStream('data', async (given) => {
  await using stream = given
  try {
    await stream.write(Uint8Array.of(1))
    throw new Error('the disk has failed')
  } catch {
    if (options.resets) stream.reset()
  }
})
await using stream = await user.stream('store', 'data')
log(
  await Array.fromAsync(stream).then(
    () => 'whole',
    ({ code }) => code,
  ),
)
