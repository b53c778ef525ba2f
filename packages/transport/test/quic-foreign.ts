// Independent implementations of QUIC, which know nothing of Myelin: aioquic for Python, and quic-go.

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { selfSigned } from '@myelin/identity/x509'
import { toolsFolder } from '@myelin/testkit'
import type { ByteStream } from '@myelin/transport'

export interface ForeignStack {
  readonly name: string
  /** Why it cannot be tested here, or false. */
  readonly skip: string | false
  readonly command: readonly [string, ...string[]]
}

/** What a foreign client sends, and expects back. */
export const foreignBytes = 100_000

const goPeer = join(toolsFolder(), 'bin', 'quic-go-peer')
const hasAioquic = spawnSync('python3', ['-c', 'import aioquic']).status === 0

export const foreignStacks: readonly ForeignStack[] = [
  {
    name: 'aioquic',
    skip: !hasAioquic && 'aioquic is not installed',
    command: ['python3', join(import.meta.dirname, 'quic_peer.py')],
  },
  {
    name: 'quic-go',
    skip: !existsSync(goPeer) && 'quic-go is not built; run npm run install:servers -- --build',
    command: [goPeer],
  },
]

/** Lets the stack call a port of this machine. Resolves with the bytes that came back. */
export async function callFrom(
  stack: ForeignStack,
  port: number,
  role = 'client',
): Promise<number> {
  await using client = start(stack, role, String(port))
  return await client.number
}

/** Starts a server that sends back what its first client sends. */
export async function serveBy(stack: ForeignStack): Promise<AsyncDisposable & { port: number }> {
  const folder = await mkdtemp(join(tmpdir(), 'myelin-quic-'))
  try {
    const { cert, key } = await selfSigned(['127.0.0.1'], { clock, random })
    const files = [join(folder, 'cert.pem'), join(folder, 'key.pem')] as const
    await writeFile(files[0], cert)
    await writeFile(files[1], key, { mode: 0o600 })
    const server = start(stack, 'server', ...files)
    return { ...server, port: await server.number }
  } finally {
    await rm(folder, { recursive: true })
  }
}

export function echo(stream: ByteStream): void {
  stream.attach({
    data: (chunk) => void stream.write(chunk),
    drain: () => {},
    end: () => stream.end(),
    closed: () => {},
  })
}

/** Sends random bytes to a peer that echoes. Resolves with whether they came back unchanged. */
export function isEchoed(stream: ByteStream): Promise<boolean> {
  const sent = random.fill(new Uint8Array(foreignBytes))
  const chunks: Uint8Array[] = []
  return new Promise<boolean>((resolve, reject) => {
    stream.attach({
      data: (chunk) => void chunks.push(chunk),
      drain: () => {},
      end: () => resolve(Buffer.concat(chunks).equals(sent)),
      closed: reject,
    })
    stream.write(sent.slice())
    stream.end()
  }).finally(() => stream.destroy())
}

function start({ name, command: [program, ...first] }: ForeignStack, ...words: readonly string[]) {
  const child = spawn(program, [...first, ...words], { stdio: ['pipe', 'pipe', 'inherit'] })
  const closed = once(child, 'close')
  const line = createInterface({ input: child.stdout })[Symbol.asyncIterator]().next()
  return {
    number: line.then(({ value }) => {
      if (value === undefined) throw new Error(`${name} has ended without a result`)
      return Number(value)
    }),
    [Symbol.asyncDispose]: async () => {
      child.kill()
      await closed
    },
  }
}
