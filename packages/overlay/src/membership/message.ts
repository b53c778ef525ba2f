// The messages of membership. All have the same form, and the kind determines the body:
//
//   kind(1) · number(u32) · body behind u16 · {claim kind(1) · claim behind u16}

import { ByteReader, ByteWriter, emptyBytes, err, ok, type Result } from '@myelin/base'
import { type Claim, isAccusation } from './claims.ts'
import { membershipMessageBytesMax } from './limits.ts'
import { summaryBytes, summaryMaskBytes } from './summary.ts'

/** Each kind with its number on the wire and the size of its body. */
const kinds = {
  /** Asks whether the receiver is available. The answer is an `ack` with the same number. */
  ping: { number: 1, bodyBytes: 0 },
  ack: { number: 2, bodyBytes: 0 },
  /**
   * Asks the receiver to probe another member, whose public key is the body. `ack` means that it
   * has answered. `nack` means that only the receiver itself is available.
   */
  ask: { number: 3, bodyBytes: 32 },
  nack: { number: 4, bodyBytes: 0 },
  /** Contains only claims. */
  news: { number: 5, bodyBytes: 0 },
  /** A summary of everything that the sender knows. */
  summary: { number: 6, bodyBytes: summaryBytes },
  /**
   * Claims for the differences between two summaries. The body says where the sender wants those of
   * the receiver.
   */
  state: { number: 7, bodyBytes: summaryMaskBytes },
} as const

export type MessageKind = keyof typeof kinds

export interface RawClaim {
  readonly isAccusation: boolean
  readonly bytes: Uint8Array
}

export interface MembershipMessage {
  readonly kind: MessageKind
  readonly number: number
  readonly body: Uint8Array
  readonly claims: readonly RawClaim[]
}

const kindsByNumber: ReadonlyMap<number, MessageKind> = new Map(
  Object.entries(kinds).map(([kind, { number }]) => [number, kind as MessageKind]),
)

export function encodeMessage(
  kind: MessageKind,
  {
    number = 0,
    body = emptyBytes,
    claims = [],
  }: { number?: number; body?: Uint8Array; claims?: readonly Claim[] } = {},
): Uint8Array {
  const writer = new ByteWriter(1024, membershipMessageBytesMax)
  writer.u8(kinds[kind].number).u32(number).bytes16(body)
  for (const claim of claims) writer.u8(isAccusation(claim) ? 2 : 1).bytes16(claim.encoded)
  return writer.finish()
}

/** The claims are views of `bytes` and are not decoded yet. */
export function decodeMessage(bytes: Uint8Array): Result<MembershipMessage, 'message_malformed'> {
  if (bytes.length > membershipMessageBytesMax) return err('message_malformed')
  const reader = new ByteReader(bytes)
  const kind = kindsByNumber.get(reader.u8())
  const number = reader.u32()
  const body = reader.bytes16(summaryBytes)
  if (kind === undefined || body.length !== kinds[kind].bodyBytes) return err('message_malformed')
  const claims: RawClaim[] = []
  while (reader.isValid && reader.remaining > 0) {
    const claimKind = reader.u8()
    if (claimKind !== 1 && claimKind !== 2) return err('message_malformed')
    claims.push({ isAccusation: claimKind === 2, bytes: reader.bytes16() })
  }
  return reader.isComplete ? ok({ kind, number, body, claims }) : err('message_malformed')
}
