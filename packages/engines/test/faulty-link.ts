// A way to a server that can hold back what passes, so that one server can play two.

import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

export interface FaultyLink extends Disposable {
  /** Host and port. */
  readonly host: string
  /** From the first request with this text on, no requests or no answers pass. */
  stall(what: 'requests' | 'answers', text?: string): void
  isStalled(): boolean
  /** Passes on the requests that were held back. Resolves when the server has answered. */
  release(): Promise<void>
}

export async function faultyLink(url: string): Promise<FaultyLink> {
  const sockets = new Set<Socket>()
  const held: { readonly far: Socket; readonly chunk: Buffer }[] = []
  let plan: { readonly what: string; readonly text: string } | undefined
  let stalled: string | undefined
  const listener = createServer((near) => {
    const far = connect(Number(new URL(url).port), '127.0.0.1')
    for (const socket of [near, far]) sockets.add(socket.on('error', () => {}))
    near.on('data', (chunk: Buffer) => {
      if (plan && chunk.includes(plan.text)) stalled = plan.what
      if (stalled === 'requests') held.push({ far, chunk })
      else far.write(chunk)
    })
    far.on('data', (chunk) => stalled === undefined && near.write(chunk))
  }).listen(0, '127.0.0.1')
  await once(listener, 'listening')
  return {
    host: `127.0.0.1:${(listener.address() as AddressInfo).port}`,
    stall: (what, text = '') => {
      plan = { what, text }
      if (text === '') stalled = what
    },
    isStalled: () => stalled !== undefined,
    release: async () => {
      const [first] = held
      for (const { far, chunk } of held.splice(0)) far.write(chunk)
      if (first) await once(first.far, 'data')
    },
    [Symbol.dispose]: () => {
      listener.close()
      for (const socket of sockets) socket.destroy()
    },
  }
}
