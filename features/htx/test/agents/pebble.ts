// Pebble, the authority with which Let's Encrypt tests ACME, for as long as a test needs it.

import { once } from 'node:events'
import { get } from 'node:https'
import { authority, identity } from '@myelin/fixtures/htx/htx-scene'
import { pebbleSetup, startNameServer } from '@myelin/fixtures/servers/pebble-setup'
import { startServer } from '@myelin/fixtures/servers/server-program'
import { freePort } from '@myelin/testkit'

/** Signs the certificate of Pebble's own server. */
export const ca: string = authority?.cert ?? ''

export interface Pebble extends AsyncDisposable {
  readonly acme: string
  readonly acmePort: number
  /** The root of the certificates that it issues, in PEM. */
  root(): Promise<string>
}

export async function startPebble(): Promise<Pebble> {
  await using opening = new AsyncDisposableStack()
  const names = opening.use(await startNameServer()).port
  const [acmePort, management] = [await freePort(), await freePort()]
  const { port } = opening.use(
    await startServer('pebble', (port) => {
      const setup = pebbleSetup({ port, management, acmePort, names })
      return { ...setup, files: { ...setup.files, 'site.pem': identity.key + identity.cert } }
    }),
  )
  const stack = opening.move()
  const root = async () => {
    const asked = get(`https://127.0.0.1:${management}/roots/0`, { ca, agent: false })
    const [answer] = await once(asked, 'response')
    return (await answer.toArray()).join('')
  }
  const acme = `https://127.0.0.1:${port}/dir`
  return { acme, acmePort, root, [Symbol.asyncDispose]: () => stack.disposeAsync() }
}
