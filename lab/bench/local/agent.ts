// One agent of the bench "local". It reads a command per line and answers with a line.
//
//   agent.ts WAY receiver FOLDER      says a join token, and compares each message with what was sent
//   agent.ts WAY sender TOKEN         takes `send BYTES COUNT` and `request BYTES COUNT`, and answers with seconds

import { createCipheriv } from 'node:crypto'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { shmAddress } from '../../../packages/transport/src/index.ts'
import { createAgent, registerBytes } from '../../../runtime/node/src/index.ts'

const [way, role, word = ''] = process.argv.slice(2)
/** The same bytes in both processes, which cannot be compressed. */
const noise = createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(
  Buffer.alloc(2 ** 20),
)
const address = way?.startsWith('shm')
  ? shmAddress(join(word, `${way}.sock`))
  : '/ip4/127.0.0.1/tcp/0'
await using agent = await createAgent({
  name: String(role),
  listen: role === 'receiver' ? [address] : [],
  session: { sharedMemory: way !== 'tcp', encryptMemory: way !== 'shm-plain' },
})
registerBytes(agent, 'count')
const answer = role === 'receiver' ? await receiver() : await sender()
for await (const line of createInterface({ input: process.stdin })) console.log(await answer(line))

async function receiver(): Promise<(line: string) => Promise<string>> {
  let seen = 0
  agent.handle<Uint8Array>('data', ({ payload }) => {
    if (noise.compare(payload, 0, payload.length, 0, payload.length) === 0) seen += 1
  })
  agent.handle('echo', ({ payload }) => payload)
  agent.handle('count', () => {
    const count = Buffer.from(String(seen))
    seen = 0
    return count
  })
  console.log(await agent.invite({ roles: ['member'] }))
  return async () => ''
}

async function sender(): Promise<(line: string) => Promise<string>> {
  const peer = await agent.join(word, { roles: ['member'] })
  console.log('ready')
  return async (line) => {
    const [what, bytes, count] = line.split(' ')
    const payload = noise.subarray(0, Number(bytes))
    const startMs = performance.now()
    if (what === 'request')
      for (let i = 0; i < Number(count); i += 1) await agent.request(peer, 'echo', payload)
    else {
      for (let i = 0; i < Number(count); i += 1) await agent.send(peer, 'data', payload)
      const seen = await agent.request(peer, 'count', new Uint8Array())
      const text = Buffer.from(seen.payload as Uint8Array).toString()
      if (text !== count) throw new Error(`${text} of ${count} messages have arrived unchanged`)
    }
    return String((performance.now() - startMs) / 1_000)
  }
}
