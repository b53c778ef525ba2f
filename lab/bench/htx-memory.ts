// The memory of an idle connection below a session, with both of its ends. It is measured in a new process, because
// an old one has free memory to put it in.

import { execFile } from 'node:child_process'
import { setImmediate } from 'node:timers/promises'
import { promisify } from 'node:util'
import { HtxKeys } from '../../features/htx/src/feature/htx-keys.ts'
import { HtxTransport } from '../../features/htx/src/feature/htx-transport.ts'
import {
  systemClock as clock,
  memoryStore,
  systemRandom as random,
} from '../../packages/base/src/system.ts'
import { type ByteStream, tls, transports } from '../../packages/transport/src/index.ts'

interface Identity {
  readonly key: string
  readonly cert: string
}

/** Their number with those that are measured stays within the tickets that one network may show at once. */
const warmUp = 40

/** Returns heap with buffers, and resident memory, in bytes for one connection. */
export async function connectionBytes(
  identity: Identity,
  suffix: string,
  count: number,
): Promise<number[]> {
  const words = [
    '--conditions=@myelin/source',
    '--expose-gc',
    import.meta.filename,
    suffix,
    `${count}`,
  ]
  const run = promisify(execFile)(process.execPath, words)
  run.child.stdin?.end(JSON.stringify(identity))
  return JSON.parse((await run).stdout)
}

async function measure(identity: Identity, suffix: string, count: number): Promise<number[]> {
  const secret = async () => random.fill(new Uint8Array(32))
  const keys = new HtxKeys({ store: memoryStore(), clock, random, secret })
  const transport = transports([
    tls({ ...identity, ca: identity.cert }),
    new HtxTransport({ tls: identity, keys, clock, random }),
  ])
  const attach = (stream: ByteStream, data: (chunk: Uint8Array) => void) =>
    stream.attach({ data, drain: () => {}, end: () => {}, closed: () => {} })
  const listener = await transport.listen(`/ip4/127.0.0.1/tcp/0${suffix}`, (stream) =>
    attach(stream, (chunk) => void stream.write(chunk)),
  )
  const usedAfter = async (connections: number) => {
    for (let i = 0; i < connections; i += 1) {
      const stream = await transport.dial(listener.addresses[0] ?? '')
      stream.write(new Uint8Array(100))
      await new Promise((resolve) => attach(stream, resolve))
    }
    for (const _ of [1, 2]) await setImmediate().then(() => globalThis.gc?.())
    const { heapUsed, arrayBuffers, rss } = process.memoryUsage()
    return [heapUsed + arrayBuffers, rss]
  }
  const before = await usedAfter(warmUp)
  return (await usedAfter(count)).map((bytes, at) => (bytes - (before[at] as number)) / count)
}

if (import.meta.main) {
  const [suffix = '', count] = process.argv.slice(2)
  const identity = JSON.parse((await process.stdin.toArray()).join(''))
  process.stdout.write(JSON.stringify(await measure(identity, suffix, Number(count))), () =>
    process.exit(),
  )
}
