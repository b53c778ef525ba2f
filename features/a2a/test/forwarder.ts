// `forwardRequests` with one peer, whose requests are calls of a function.

import { forwardRequests, type RemoteAgent } from '@myelin/a2a'

export function forwarder(remote: RemoteAgent): (text: string) => Promise<Buffer> {
  const { signal } = new AbortController()
  let handler: (request: object) => Promise<Uint8Array>
  const handle = (_type: string, given: typeof handler) => {
    handler = given
  }
  forwardRequests({ handle } as never, remote, signal)
  return async (text) =>
    Buffer.from(await handler({ from: 'bob', payload: Buffer.from(text), signal }))
}
