// One attempt to open a hole. Both agents run it at the same time, each with its own offer and that
// of its peer. A probe opens the sender's router for the answer, even if it is dropped at the other.
//
//   own router    peer's router   this agent probes
//   any           any             the addresses that the peer has offered
//   not random    sequential      and the ports that the peer's router will use next
//   stable        random          and random ports, while the peer opens many (birthday paradox)

import { type Clock, type Random, sleep, type TokenBucket } from '@myelin/base'
import { type IpEndpoint, ipEndpointOf, isProbed } from '@myelin/connections'
import { udpAddress } from '@myelin/transport'
import type { Hole } from './hole.ts'
import type { Path } from './hole-cipher.ts'
import type { Offer } from './hole-messages.ts'
import type { HolePort, HolePorts } from './hole-ports.ts'
import * as limits from './limits.ts'

/**
 * How two agents met: in their `local` network, at a port that a router has `mapped` on request, by
 * `simultaneous` probes, or at a port that was `predicted` or `guessed`.
 */
export type PunchWay = 'local' | 'mapped' | 'simultaneous' | 'predicted' | 'guessed'

export interface PunchParts {
  readonly hole: Hole
  readonly own: Offer
  /** Its `seen` address has been checked. */
  readonly peer: Offer
  readonly isInitiator: boolean
  readonly ports: HolePorts
  /** The guesses that are left for all peers together. */
  readonly guesses: TokenBucket
  readonly clock: Clock
  readonly random: Random
  readonly signal: AbortSignal
  admits(address: string): boolean
}

/** Resolves with the way by which the hole has opened, or with undefined if it has not. */
export async function punch(parts: PunchParts): Promise<PunchWay | undefined> {
  const { hole, own, peer, clock } = parts
  const over = new AbortController()
  const running = { ...parts, signal: AbortSignal.any([parts.signal, over.signal]) }
  const guessed = new Set<string | HolePort>()
  const isGuessing = canGuess(own, peer)
  const work = [probeOffered(running)]
  if (isGuessing) work.push((own.mapping === 'random' ? openMany : guess)(running, guessed))
  // They reject when the attempt is over.
  for (const part of work) part.catch(() => {})
  const timeout = sleep(clock, isGuessing ? limits.guessMs : limits.punchMs, running.signal)
  try {
    const path = await Promise.race([hole.opened, timeout])
    return path === undefined ? undefined : wayOf(path, parts, guessed)
  } finally {
    over.abort()
  }
}

/** Says why an attempt has failed, as far as the offers tell. */
export function failureOf(own: Offer, peer: Offer): string {
  const mappings = [own.mapping, peer.mapping]
  if (mappings.includes('random') && !mappings.includes('stable'))
    return 'both routers are symmetric, and at least one chooses its ports at random'
  if (mappings.includes('random') && !canGuess(own, peer))
    return 'one router is symmetric, and its ports were not guessed'
  return 'no probe came through; a firewall may drop UDP'
}

/** The addresses that are probed in each round. Their order is the order of new mappings. */
export function targetsOf(own: Offer, peer: Offer, isInitiator: boolean): string[] {
  const { family, host, port } = ipEndpointOf(peer.seen) as IpEndpoint
  const { nextPort = port, mapped = [], local } = peer
  const step = nextPort - port
  const isPredicted = own.mapping !== 'random' && step !== 0 && Math.abs(step) <= limits.portStepMax
  // Between two sequential routers each probe takes a new port. If one side strides twice as far,
  // one pair of probes meets, however many ports other flows have taken on either side.
  const stride = own.mapping === 'sequential' && !isInitiator ? 2 * step : step
  const predicted = Array.from({ length: isPredicted ? limits.predictedPorts : 0 }, (_, index) =>
    udpAddress(host, nextPort + index * stride),
  )
  const all = new Set([predicted, peer.seen, mapped, local].flat())
  return [...all].filter((address) => isProbed(address, family))
}

function canGuess(own: Offer, peer: Offer): boolean {
  const mappings = [own.mapping, peer.mapping]
  return own.guesses && peer.guesses && mappings.includes('random') && mappings.includes('stable')
}

async function probeOffered(parts: PunchParts): Promise<void> {
  const { hole, own, peer, isInitiator, clock, signal, admits } = parts
  const targets = targetsOf(own, peer, isInitiator).filter(admits)
  let lastMs = 0
  for (const atMs of limits.probeTimesMs) {
    if (atMs > lastMs) await sleep(clock, atMs - lastMs, signal)
    lastMs = atMs
    for (const address of targets) hole.probe(address)
  }
}

/** Makes the own router open many ports towards the peer. */
async function openMany(parts: PunchParts, opened: Set<string | HolePort>): Promise<void> {
  const { hole, peer, ports, guesses, clock, signal } = parts
  const { family } = ipEndpointOf(peer.seen) as IpEndpoint
  await sleep(clock, limits.guessAfterMs, signal)
  while (opened.size < limits.guessSockets && guesses.take(1, clock.monotonicMs())) {
    const port = await ports.spare(family)
    hole.adopt(port)
    signal.throwIfAborted()
    opened.add(port)
    hole.probe(peer.seen, port)
  }
}

async function guess(parts: PunchParts, tried: Set<string | HolePort>): Promise<void> {
  const { hole, peer, guesses, clock, random, signal } = parts
  const { family, host } = ipEndpointOf(peer.seen) as IpEndpoint
  await sleep(clock, limits.guessAfterMs, signal)
  while (tried.size < limits.guessesMax) {
    await sleep(clock, limits.guessStepMs, signal)
    const bytes = random.fill(new Uint8Array(2 * limits.guessesPerStep))
    for (const port of new Uint16Array(bytes.buffer)) {
      const address = udpAddress(host, port)
      if (tried.has(address) || !isProbed(address, family)) continue
      if (tried.size === limits.guessesMax || !guesses.take(1, clock.monotonicMs())) return
      tried.add(address)
      hole.probe(address)
    }
  }
}

function wayOf(
  { port, address }: Path,
  { own, peer }: PunchParts,
  guessed: ReadonlySet<string | HolePort>,
): PunchWay {
  if (guessed.has(port) || guessed.has(address)) return 'guessed'
  if (address !== peer.seen && peer.local.includes(address)) return 'local'
  if (address === peer.mapped || own.mapped !== undefined) return 'mapped'
  const mappings = [own.mapping, peer.mapping]
  return mappings.includes('sequential') ? 'predicted' : 'simultaneous'
}
