// Listens on the same TCP and QUIC ports at every start, so that peers find the agent again without multicast.
// If a port is taken, the agent runs on another one and says so. It tries the first one again at its
// next start, because firewall rules and join tokens name that.

import { describeError, type Logger, type Store, utf8Decode, utf8Encode } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import { TransportError } from '@myelin/transport'
import { listenOnAll } from './own-listeners.ts'

export interface KeptPortParts {
  readonly agent: { readonly addresses: readonly string[]; listen(address: string): Promise<void> }
  readonly addresses: readonly string[]
  /** Whether another port stands in also for one that the address names. */
  readonly movesNamedPorts: boolean
  readonly store: Store
  readonly logger: Logger
}

/** By the address in the settings: the usual port, and the one that last stood in for it. */
type Ports = Record<string, readonly number[]>

const fileName = 'ports.json'
/** The port of plain UDP is told in each session, so it may change. */
const portForm = /(?<=^\/ip[46]\/[^/]+\/tcp\/)\d+|(?<=^\/ip[46]\/[^/]+\/udp\/)\d+(?=\/quic-v1)/

/** Returns a warning for each address at which peers will not find the agent. */
export async function listenOnKeptPorts(parts: KeptPortParts): Promise<HealthLine[]> {
  const { agent, addresses, store, logger } = parts
  const before = readPorts(await store.get(fileName))
  const after = { ...before }
  const lines: HealthLine[] = []
  const listen = async (address: string) => {
    const given = Number(portForm.exec(address)?.[0])
    const [kept, ...spare] = before[address] ?? []
    const wanted = given || kept
    const mayMove = given === 0 || (parts.movesNamedPorts && address.endsWith(`/tcp/${given}`))
    if (!mayMove) await agent.listen(address)
    else {
      const port = await listenOnFirst(
        agent,
        address,
        wanted === undefined ? [] : [wanted, ...spare],
      )
      const isMoved = wanted !== undefined && port !== wanted
      after[address] = isMoved ? [wanted, port] : [port]
      if (isMoved) {
        logger.log('warn', 'port-taken', { address, wanted, port })
        lines.push(movedLine(wanted, port))
      }
    }
  }
  await listenOnAll({ addresses, listen })
  const text = JSON.stringify(after)
  if (text !== JSON.stringify(before))
    await store.put(fileName, utf8Encode(text)).catch((error: unknown) => {
      const says = `the port will change at the next start, because ${fileName} cannot be written: ${describeError(error)}`
      lines.push({ check: 'port', state: 'warning', says, mend: 'check the disk of the home' })
    })
  return lines
}

/** Takes any free port if all of these are taken. */
async function listenOnFirst(
  agent: KeptPortParts['agent'],
  address: string,
  ports: readonly number[],
): Promise<number> {
  for (const port of ports) {
    try {
      await agent.listen(address.replace(portForm, `${port}`))
      return port
    } catch (error) {
      if (!(error instanceof TransportError)) throw error
      // A system can also reserve a port that it once gave out. Other faults recur with port 0.
      if (error.code !== 'TRANSPORT_IN_USE' && portForm.exec(address)?.[0] !== '0') throw error
    }
  }
  const known = new Set(agent.addresses)
  await agent.listen(address.replace(portForm, '0'))
  const added = agent.addresses.find((one) => !known.has(one))
  return Number(/\/(?:tcp|udp)\/(\d+)/.exec(added ?? '')?.[1] ?? 0)
}

/** A damaged file costs only the ports. */
function readPorts(bytes: Uint8Array | undefined): Ports {
  const isPort = (port: number) => Number.isInteger(port) && port > 0 && port < 65_536
  try {
    const all = Object.entries<number[]>(JSON.parse(utf8Decode(bytes ?? utf8Encode('{}')) ?? ''))
    return Object.fromEntries(all.filter(([, ports]) => ports.every(isPort)))
  } catch {
    return {}
  }
}

function movedLine(wanted: number, port: number): HealthLine {
  return {
    check: 'port',
    state: 'warning',
    says: `port ${wanted} was taken, so the agent listens on port ${port}; peers that know only the usual port cannot call it`,
    mend: `free port ${wanted} and restart the agent, or name port ${port} in the setting listen`,
  }
}
