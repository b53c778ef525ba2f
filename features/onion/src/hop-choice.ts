// Chooses the agents of onion routes as Betanet 1.1 §7 asks: by a verifiable random function over a beacon that
// no one controls, without repeating a set of agents soon, and from different networks.
//
//   beacon = XOR of all beacons of the hour, or SHA-256("bn-fallback" · own secret · hour(u64))
//   value  = ECVRF(own key, SHA-256(beacon · own peer id · peer id of the destination))
//   order  = SHA-256(value · stream nonce(16) · attempt(1) · agent)
//
// The text puts the nonce into the function. It comes after it here, as a proof takes ten milliseconds: one for
// an hour and a destination is enough, and with the nonce it fixes the agents as well.

import {
  ByteWriter,
  compareBytes,
  concatBytes,
  hexEncode,
  type Random,
  RecentMap,
  utf8Encode,
} from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { proveVrf } from '@myelin/crypto/vrf'
import { spreadOut } from './address-group.ts'

const hourMs = 3_600_000
const beaconBytes = 32
const nonceBytes = 16
/** A set of agents may come again when there were so many others in the hour. */
const setsMin = 8
/** How often the order is drawn anew to avoid a set. */
const attemptsMax = 16
const fallbackLabel = utf8Encode('bn-fallback')
/** Destinations that the agent remembers for an hour. */
const destinationsMax = 1024
/** Peer ids of Betanet are SHA-256 multihashes (§6). */
const peerIdHead = Uint8Array.of(0x12, 0x20)

export interface HopCandidate {
  /** The public key of the agent. */
  readonly publicKey: Uint8Array
  /** The network in which it is. */
  readonly group: string
}

export interface HopWish {
  readonly count: number
  readonly to: HopCandidate
  /** Agents that are on the route in any case. */
  readonly fixed?: readonly HopCandidate[]
  readonly nowMs: number
}

export interface HopChooserParts {
  /** The agent that chooses. */
  readonly own: HopCandidate
  /** The private key of the function. It belongs to the chooser from then on. */
  readonly seed: Uint8Array
  readonly random: Random
  /** Beacons of the hour, 32 bytes each. Without any, the own secret takes their place, which is reported. */
  beacons(hour: number): readonly Uint8Array[]
  fellBack(hour: number): void
}

export class HopChooser {
  readonly #parts: HopChooserParts
  #hour = -1
  #beacon: Uint8Array = new Uint8Array(beaconBytes)
  /** By destination: the value of the hour, and the sets that were used. */
  #values = new RecentMap<string, Uint8Array>(destinationsMax)
  #sets = new RecentMap<string, Set<string>>(destinationsMax)

  constructor(parts: HopChooserParts) {
    this.#parts = parts
  }

  /** Returns up to `count` of the candidates, in their order on the route. */
  choose<Candidate extends HopCandidate>(
    candidates: readonly Candidate[],
    { count, to, fixed = [], nowMs }: HopWish,
  ): readonly Candidate[] {
    const { own, random } = this.#parts
    this.#enter(Math.floor(nowMs / hourMs))
    const name = hexEncode(to.publicKey)
    const value = this.#valueFor(name, to)
    const used = this.#sets.take(name, () => new Set())
    const nonce = random.fill(new Uint8Array(nonceBytes))
    const taken = [own, to, ...fixed].map(({ group }) => group)
    let chosen: readonly Candidate[] = []
    let set = ''
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const drawn = inOrder(candidates, concatBytes(value, nonce, Uint8Array.of(attempt)))
      chosen = spreadOut(drawn, count, taken)
      set = setOf([...chosen, ...fixed])
      if (!used.has(set) || used.size >= setsMin) break
    }
    // When enough others were used, all may come again.
    if (used.size >= setsMin) used.clear()
    used.add(set)
    return chosen
  }

  #enter(hour: number): void {
    if (hour === this.#hour) return
    this.#hour = hour
    this.#values = new RecentMap(destinationsMax)
    this.#sets = new RecentMap(destinationsMax)
    const beacons = this.#parts.beacons(hour).filter(({ length }) => length === beaconBytes)
    if (beacons.length === 0) this.#parts.fellBack(hour)
    const clock = new ByteWriter().u53(hour).finish()
    const first =
      beacons.length === 0
        ? sha256(concatBytes(fallbackLabel, this.#parts.seed, clock))
        : new Uint8Array(beaconBytes)
    this.#beacon = beacons.reduce(
      (sum, beacon) => sum.map((byte, i) => byte ^ (beacon[i] as number)),
      first,
    )
  }

  #valueFor(name: string, to: HopCandidate): Uint8Array {
    const { own, seed } = this.#parts
    return this.#values.take(name, () => {
      const input = sha256(concatBytes(this.#beacon, peerIdOf(own), peerIdOf(to)))
      return proveVrf('edwards25519-sha512-tai', seed, input).output
    })
  }
}

function peerIdOf({ publicKey }: HopCandidate): Uint8Array {
  return concatBytes(peerIdHead, sha256(publicKey))
}

function inOrder<Candidate extends HopCandidate>(
  candidates: readonly Candidate[],
  draw: Uint8Array,
): readonly Candidate[] {
  const drawn = candidates.map((one) => ({ one, key: sha256(draw, one.publicKey) }))
  return drawn.sort((a, b) => compareBytes(a.key, b.key)).map(({ one }) => one)
}

function setOf(agents: readonly HopCandidate[]): string {
  return agents
    .map(({ publicKey }) => hexEncode(publicKey))
    .sort()
    .join()
}
