// How a caller and a dark domain agree on keys without a connection. The caller waits at an agent that it
// has chosen, and announces itself through one of the domain's introduction points. The domain joins it
// there. Neither of the two agents learns who the caller or the domain is, or can read what they exchange.
//
//   announcement = work(8) · HPKE(X-Wing key of the descriptor, made in ms(8) · agent(32) · cookie(32) · secret(32) · X25519 key(32))
//   answer       = X25519 key(32) · confirmation(32)

import {
  ByteReader,
  ByteWriter,
  concatBytes,
  err,
  hexEncode,
  ok,
  type Random,
  RecentMap,
  type Result,
  utf8Encode,
} from '@myelin/base'
import {
  equalConstantTime,
  hpkeOverheadBytes,
  openHpke,
  sealHpke,
  sha256,
  X25519KeyPair,
  type XWingKeyPair,
} from '@myelin/crypto'
import { findWork, isWorkDone, workBytes } from '@myelin/crypto/work'
import { deriveHopKeys, type HopKeys } from '@myelin/onion'
import type { IntroductionPoint } from './descriptor.ts'
import { introductionAgeMsMax, introductionsSeenMax } from './limits.ts'

const keyBytes = 32
const plainBytes = 8 + 4 * keyBytes
const announcementBytes = workBytes + hpkeOverheadBytes + plainBytes
const info = utf8Encode('myelin 2026 dark call')
const keysContext = 'myelin 2026 dark meeting'

export type CallFault =
  | 'call_malformed'
  | 'call_work'
  | 'call_repeated'
  | 'call_unreadable'
  | 'call_old'
  | 'call_unconfirmed'

export interface CallParts {
  readonly point: IntroductionPoint
  readonly sealKey: Uint8Array
  readonly workBits: number
  /** The public key of the agent where the caller waits. */
  readonly meetingAgent: Uint8Array
  /** Under this, it waits there. 32 bytes. */
  readonly cookie: Uint8Array
  readonly nowMs: number
  readonly random: Random
  /** Called while work takes long. */
  rest(): Promise<void>
}

export interface DarkCall {
  readonly announcement: Uint8Array
  /** Takes the domain's answer. */
  finish(answer: Uint8Array): Result<HopKeys, CallFault>
}

/** Returns undefined if the key in the descriptor is not valid. */
export async function callDomain(parts: CallParts): Promise<DarkCall | undefined> {
  const { point, sealKey, meetingAgent, cookie, nowMs, random } = parts
  const secret = random.fill(new Uint8Array(keyBytes))
  const ephemeral = X25519KeyPair.generate(random)
  const plain = new ByteWriter(plainBytes)
    .u53(Math.floor(nowMs))
    .put(meetingAgent)
    .put(cookie)
    .put(secret)
    .put(ephemeral.publicKey)
    .finish()
  const sealed = sealHpke(sealKey, plain, { info, ad: point.key, random })
  if (sealed === undefined) return undefined
  const work = await findWork(sealed, parts.workBits, parts.rest)
  const finish = (answer: Uint8Array): Result<HopKeys, CallFault> => {
    const reader = new ByteReader(answer)
    const theirs = reader.take(keyBytes)
    const confirmation = reader.take(keyBytes)
    const shared = reader.isComplete ? ephemeral.agree(theirs) : undefined
    ephemeral[Symbol.dispose]()
    if (shared === undefined) return err('call_malformed')
    const { keys, proof } = deriveHopKeys(keysContext, [secret, shared], [sealed, theirs])
    return equalConstantTime(proof, confirmation) ? ok(keys) : err('call_unconfirmed')
  }
  return { announcement: concatBytes(work, sealed), finish }
}

/** What the domain does when it is called. */
export interface DarkAnswer {
  readonly meetingAgent: Uint8Array
  readonly cookie: Uint8Array
  readonly answer: Uint8Array
  /** Those of the caller. The domain encrypts with `backward`. */
  readonly keys: HopKeys
}

export interface AnswerParts {
  /** The key under which the domain waits at the agent that has brought the announcement. */
  readonly pointKey: Uint8Array
  /** The keys of the last descriptors. */
  readonly sealKeys: readonly XWingKeyPair[]
  readonly workBits: number
  readonly nowMs: number
  /** How much the clock of a caller may differ, in ms, if that is more than five minutes. */
  readonly clockWindowMs?: number | undefined
  readonly random: Random
}

/** Checks the announcements of callers, the cheapest checks first. Each counts once. */
export class CallJudge {
  readonly #seen = new RecentMap<string, true>(introductionsSeenMax)

  answer(announcement: Uint8Array, parts: AnswerParts): Result<DarkAnswer, CallFault> {
    const { pointKey, sealKeys, workBits, nowMs, random } = parts
    if (announcement.length !== announcementBytes) return err('call_malformed')
    const sealed = announcement.subarray(workBytes)
    if (!isWorkDone(sealed, announcement.subarray(0, workBytes), workBits)) return err('call_work')
    const mark = hexEncode(sha256(sealed).subarray(0, 16))
    if (this.#seen.peek(mark) !== undefined) return err('call_repeated')
    const plain = openAny(sealKeys, sealed, pointKey)
    if (plain === undefined) return err('call_unreadable')
    // Only now, so that calls that mean nothing cannot make the domain forget others.
    this.#seen.take(mark, () => true)
    const reader = new ByteReader(plain)
    const ageMs = nowMs - reader.u53()
    if (Math.abs(ageMs) > Math.max(introductionAgeMsMax, parts.clockWindowMs ?? 0))
      return err('call_old')
    const [meetingAgent, cookie] = [reader.take(keyBytes), reader.take(keyBytes)]
    const [secret, theirs] = [reader.take(keyBytes), reader.take(keyBytes)]
    using ephemeral = X25519KeyPair.generate(random)
    const shared = ephemeral.agree(theirs)
    if (!reader.isComplete || shared === undefined) return err('call_malformed')
    const said = [sealed, ephemeral.publicKey]
    const { keys, proof } = deriveHopKeys(keysContext, [secret, shared], said)
    return ok({ meetingAgent, cookie, answer: concatBytes(ephemeral.publicKey, proof), keys })
  }
}

function openAny(keys: readonly XWingKeyPair[], sealed: Uint8Array, ad: Uint8Array) {
  for (const key of keys) {
    const plain = openHpke(key, sealed, { info, ad })
    if (plain?.length === plainBytes) return plain
  }
  return undefined
}
