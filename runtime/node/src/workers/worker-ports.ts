// Chooses the ports of an agent on several threads. Its workers cannot: they have no home, and a port
// that they open for sharing does not tell them that it is taken.

import { listenOnKeptPorts } from '@myelin/agent'
import { type Store, silentLogger } from '@myelin/base'
import { tcp } from '@myelin/transport'

/** Returns the addresses with the kept ports in place of port 0. */
export async function withKeptPorts(listen: readonly string[], store: Store): Promise<string[]> {
  const isOpen = (address: string): boolean => address.endsWith('/tcp/0')
  const chosen: string[] = []
  await using listeners = new AsyncDisposableStack()
  const tryOut = async (address: string): Promise<void> => {
    const listener = listeners.use(await tcp().listen(address, (stream) => stream.destroy()))
    chosen.push(address.replace(/\d+$/, listener.addresses[0]?.split('/')[4] ?? '0'))
  }
  await listenOnKeptPorts({
    agent: { addresses: chosen, listen: tryOut },
    addresses: listen.filter(isOpen),
    movesNamedPorts: false,
    store,
    logger: silentLogger,
  })
  return [...listen.filter((address) => !isOpen(address)), ...chosen]
}
