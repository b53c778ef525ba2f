// The addresses of one peer, and which of them have proved themselves (after RFC 9000 §8 and §9).
// Pure: time and tokens go in, decisions come out.
//
// An address proves itself by returning, encrypted, the token of a challenge that was sent to it.
// Until then it receives at most three times the bytes that came from it in authentic datagrams. If
// the peer named the address in the session and nothing has come from it yet, it receives a few
// challenges. Datagrams that cannot be decrypted never create an entry here.

import type { Random } from '@myelin/base'
import { equalConstantTime } from '@myelin/crypto'
import { TokenBucket } from '@myelin/guard'
import { tokenBytes } from './frames.ts'
import {
  amplificationMax,
  challengeRateOfChannel,
  challengesAnnouncedMax,
  pathsMax,
  pathValidMs,
} from './limits.ts'

/** A route to the peer: from one of this agent's sockets to one of the peer's addresses. */
export interface Route {
  /** Index of the socket. */
  readonly socket: number
  readonly address: string
}

interface Path {
  readonly route: Route
  /** True if the peer named the address in the session. */
  readonly isTold: boolean
  isValidated: boolean
  /**
   * The peer's latest messages came from here, so this becomes the current route as soon as it is
   * proved.
   */
  isWanted: boolean
  token: Uint8Array | undefined
  challenges: number
  receivedBytes: number
  sentBytes: number
  lastHeardMs: number
}

export interface PathsParts {
  readonly random: Random
  readonly nowMs: number
  /** Limits the challenges of all channels together. */
  readonly sharedRate: TokenBucket
}

export class Paths {
  readonly #random: Random
  readonly #rate: TokenBucket
  readonly #sharedRate: TokenBucket
  readonly #paths = new Map<string, Path>()
  #current: Path | undefined
  #migrations = 0

  constructor({ random, nowMs, sharedRate }: PathsParts) {
    this.#random = random
    this.#sharedRate = sharedRate
    this.#rate = new TokenBucket(challengeRateOfChannel, nowMs)
  }

  /** The route that messages take; undefined before an address has proved itself. */
  get current(): Route | undefined {
    return this.#current?.route
  }

  /** How often the peer has moved to another address. */
  get migrations(): number {
    return this.#migrations
  }

  get size(): number {
    return this.#paths.size
  }

  /** Adds an address that the peer has named in the session. */
  tell(route: Route, nowMs: number): void {
    if (!this.#paths.has(keyOf(route))) this.#add(route, true, nowMs)
  }

  /** The named routes that are not proved, as long as they may be challenged. */
  get unproved(): readonly Route[] {
    return [...this.#paths.values()]
      .filter(
        (path) => path.isTold && !path.isValidated && path.challenges < challengesAnnouncedMax,
      )
      .map(({ route }) => route)
  }

  /**
   * Records an authentic datagram of `bytes` from this route. `isNewest` means that its counter is
   * the highest so far and that it contains more than a proof, so the peer is at this address.
   * Returns true if the address should be challenged.
   */
  heard(route: Route, bytes: number, isNewest: boolean, nowMs: number): boolean {
    const path = this.#paths.get(keyOf(route)) ?? this.#add(route, false, nowMs)
    if (path !== this.#current && nowMs - path.lastHeardMs > pathValidMs) this.#doubt(path)
    path.receivedBytes += bytes
    path.lastHeardMs = nowMs
    if (!isNewest || path === this.#current) {
      if (isNewest) this.#wantOnly(undefined)
      return !path.isValidated && this.#current === undefined
    }
    this.#wantOnly(path)
    if (!path.isValidated) return true
    this.#use(path)
    return false
  }

  /**
   * Returns the token for a challenge of `bytes`, if one may be sent there, and counts it as sent.
   */
  challenge(route: Route, bytes: number, nowMs: number): Uint8Array | undefined {
    const path = this.#paths.get(keyOf(route))
    if (path === undefined || path.isValidated) return undefined
    const isNamed = path.isTold && path.receivedBytes === 0
    if (isNamed && path.challenges >= challengesAnnouncedMax) return undefined
    if (!isNamed && !this.#isWithinBudget(path, bytes)) return undefined
    if (!this.#rate.take(1, nowMs) || !this.#sharedRate.take(1, nowMs)) return undefined
    path.challenges += 1
    path.sentBytes += bytes
    path.token ??= this.#random.fill(new Uint8Array(tokenBytes))
    return path.token
  }

  /** Whether an answer of `bytes` may be sent there. If so, it is counted as sent. */
  mayAnswer(route: Route, bytes: number): boolean {
    const path = this.#paths.get(keyOf(route))
    if (path === undefined) return false
    if (path.isValidated) return true
    if (!this.#isWithinBudget(path, bytes)) return false
    path.sentBytes += bytes
    return true
  }

  /**
   * Records a proof. It proves the address to which the challenge was sent, whichever way the
   * answer came.
   */
  answered(token: Uint8Array, nowMs: number): void {
    for (const path of this.#paths.values()) {
      if (path.token === undefined || !equalConstantTime(path.token, token)) continue
      path.token = undefined
      path.isValidated = true
      path.lastHeardMs = nowMs
      if (this.#current === undefined || path.isWanted) this.#use(path)
      return
    }
  }

  #isWithinBudget(path: Path, bytes: number): boolean {
    return path.sentBytes + bytes <= amplificationMax * path.receivedBytes
  }

  #use(path: Path): void {
    if (this.#current !== undefined && this.#current !== path) this.#migrations += 1
    this.#current = path
    path.isWanted = false
  }

  #wantOnly(path: Path | undefined): void {
    for (const other of this.#paths.values()) other.isWanted = other === path
  }

  #doubt(path: Path): void {
    path.isValidated = false
    path.token = undefined
    path.challenges = 0
    path.sentBytes = 0
    path.receivedBytes = 0
  }

  #add(route: Route, isTold: boolean, nowMs: number): Path {
    if (this.#paths.size >= pathsMax) this.#forgetOldest()
    const path: Path = {
      route,
      isTold,
      isValidated: false,
      isWanted: false,
      token: undefined,
      challenges: 0,
      receivedBytes: 0,
      sentBytes: 0,
      lastHeardMs: nowMs,
    }
    this.#paths.set(keyOf(route), path)
    return path
  }

  #forgetOldest(): void {
    let oldest: Path | undefined
    for (const path of this.#paths.values()) {
      if (path === this.#current) continue
      if (oldest === undefined || path.lastHeardMs < oldest.lastHeardMs) oldest = path
    }
    if (oldest !== undefined) this.#paths.delete(keyOf(oldest.route))
  }
}

function keyOf({ socket, address }: Route): string {
  return `${socket} ${address}`
}
