// A real etcd or NATS, which each agent reaches through a gate of its own on the loopback interface.

import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { systemClock } from '@myelin/base/system'
import type { Ground } from './ground.ts'

interface Gate extends Disposable {
  readonly port: number
  setOpen(isOpen: boolean): void
}

let clusters = 0

/** Each call gives a new, empty cluster on the server at `url`. */
export async function serverGround(url: string, names: readonly string[]): Promise<Ground> {
  const { protocol, port } = new URL(url)
  clusters += 1
  const path = `histories${clusters}`
  const gates = new Map<string, Gate>()
  for (const name of names) gates.set(name, await openGate(Number(port)))
  return {
    isReal: true,
    clock: systemClock,
    optionsOf: () => ({ listen: [] }),
    addressOf: (name) => `${protocol}//127.0.0.1:${gates.get(name)?.port}/${path}`,
    ...(protocol === 'etcd:' && { compact: () => compactEtcd(port) }),
    cut: (name) => gates.get(name)?.setOpen(false),
    heal: () => {
      for (const gate of gates.values()) gate.setOpen(true)
    },
    [Symbol.asyncDispose]: async () => {
      for (const gate of gates.values()) gate[Symbol.dispose]()
    },
  }
}

async function openGate(serverPort: number): Promise<Gate> {
  const sockets = new Set<Socket>()
  let isOpen = true
  const listener = createServer({ noDelay: true }, (near) => {
    if (!isOpen) return void near.destroy()
    const far = connect({ port: serverPort, host: '127.0.0.1', noDelay: true })
    for (const [one, other] of [[near, far] as const, [far, near] as const]) {
      sockets.add(one)
      one.on('error', () => {}).pipe(other)
      one.on('close', () => sockets.delete(one) && other.destroy())
    }
  }).listen(0, '127.0.0.1')
  await once(listener, 'listening')
  const setOpen = (wanted: boolean) => {
    isOpen = wanted
    if (!isOpen) for (const socket of sockets) socket.destroy()
  }
  return {
    port: (listener.address() as AddressInfo).port,
    setOpen,
    [Symbol.dispose]: () => {
      setOpen(false)
      listener.close()
    },
  }
}

async function compactEtcd(port: string): Promise<void> {
  const post = async (method: string, body: object) => {
    const request = { method: 'POST', body: JSON.stringify(body) }
    return await (await fetch(`http://127.0.0.1:${port}/v3/kv/${method}`, request)).json()
  }
  const { header } = (await post('range', { key: 'AA==' })) as { header: { revision: string } }
  await post('compaction', { revision: header.revision })
}
