// Tells peers at which address their packets arrive, as a STUN server does (RFC 8489), but only
// peers that ask in a session. It listens on further ports for a moment, so that one observer is
// enough to see whether a router changes the port with the destination (RFC 5780 §4.3).

import type { Clock } from '@myelin/base'
import { type IpEndpoint, isProbed, Refusal } from '@myelin/connections'
import { udpAddress } from '@myelin/transport'
import { HoleCipher, type Path } from './hole-cipher.ts'
import type { HoleFrame } from './hole-frames.ts'
import type { Observe } from './hole-messages.ts'
import type { HolePort, HolePorts } from './hole-ports.ts'
import { observationAnswersMax, observationMs, observationsMax, sparePorts } from './limits.ts'

export class Observer implements Disposable {
  readonly #ports: HolePorts
  readonly #clock: Clock
  readonly #observations = new Set<DisposableStack>()

  constructor(ports: HolePorts, clock: Clock) {
    this.#ports = ports
    this.#clock = clock
  }

  /** Answers the request of a peer whose session comes from `caller`. */
  async observe({ secret, knockPort }: Observe, { family, host }: IpEndpoint): Promise<Observe> {
    if (secret === undefined) throw new Refusal('the request has no secret')
    if (this.#observations.size >= observationsMax) throw new Refusal('too many are observed')
    const open = new DisposableStack()
    this.#observations.add(open)
    open.defer(() => this.#observations.delete(open))
    const timer = this.#clock.setTimer(observationMs, () => open.dispose())
    open.defer(() => timer.cancel())
    const cipher = open.use(new HoleCipher(secret.slice(), false))
    const ports = [await this.#ports.main(family)]
    while (ports.length <= sparePorts) {
      const port = await this.#ports.spare(family)
      if (open.disposed) port[Symbol.dispose]()
      ports.push(open.use(port))
    }
    let answersLeft = observationAnswersMax
    // The peer sends to the last port last, so a packet from there is a surprise for its router.
    const knock = (address: string) =>
      cipher.send({ kind: 'knock' }, { port: ports.at(-1) as HolePort, address })
    const answer = (frame: HoleFrame, from: Path) => {
      answersLeft -= 1
      if (frame.kind !== 'look' || answersLeft < 0) return
      if (frame.wantsKnock) knock(from.address)
      cipher.send({ kind: 'seen', address: from.address }, from)
    }
    for (const port of ports) cipher.listen(port, answer)
    const door = udpAddress(host, knockPort ?? 0)
    if (isProbed(door, family)) knock(door)
    return { ports: ports.map((port) => port.number) }
  }

  [Symbol.dispose](): void {
    for (const open of this.#observations) open.dispose()
  }
}
