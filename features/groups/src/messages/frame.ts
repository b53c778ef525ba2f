// The frames that members of a group send to each other, over a session, mail or any other
// transport:
//
//   u8 version 1 · u8 kind · group (16) · epoch (16) · body
//
// Group and epoch are random-looking names that tell which keys decrypt the body. The transport
// authenticates the sender. If the group depends on it, the body does so as well.

import { ByteReader, ByteWriter, err, hexDecode, hexEncode, ok, type Result } from '@myelin/base'
import { frameBytesMax } from '../limits.ts'

export const frameKinds = {
  /** Invites an agent to a group. Body: `encodeInvitation`. */
  invitation: 1,
  /** Accepts an invitation, with the keys for being added. Body: an MLS KeyPackage message. */
  acceptance: 2,
  refusal: 3,
  /** Body: an MLS Welcome message. */
  welcome: 4,
  /** Body: an MLS commit on the epoch. */
  commit: 5,
  /** Body: an MLS application message of the epoch. */
  message: 6,
  /** A member wants to leave. Body: `encodeDepartures`. */
  departure: 7,
  /**
   * The epochs through which the sender has come, to find out where two members have parted. Body:
   * `encodeLineage`.
   */
  lineage: 8,
  /**
   * The group's public state, with which a member can return by its own commit. Body: an MLS
   * GroupInfo message.
   */
  state: 9,
  /** Which messages have arrived, from a member in the epoch. Body: `encodeReceipts`. */
  receipts: 10,
  /** Asks for the commits after the epoch. */
  'commit-request': 11,
  /** Takes an invitation back. */
  withdrawal: 12,
  /** Offers and receipts about the messages of a third member. Body: `encodeSections`. */
  forwarding: 13,
  /** Asks for an offer of the messages that are kept for the sender, or else for its removal. */
  contact: 14,
  /** For which readers the sender's messages still have to be kept. Body: `encodeAwaited`. */
  awaited: 15,
  /** The receiver is not a member any more. Body: see `RemovalNotices`. */
  removal: 16,
  /** With which a new member can prove earlier removals. Body: `encodeLinks`. */
  amendments: 17,
} as const

export type FrameKind = keyof typeof frameKinds

export interface GroupFrame {
  readonly kind: FrameKind
  /** 16 bytes in hexadecimal. */
  readonly group: string
  /** 16 bytes in hexadecimal; zeros if the frame belongs to no epoch. */
  readonly epoch: string
  readonly body: Uint8Array
}

export type FrameFault = 'group_frame_malformed' | 'group_frame_size' | 'group_frame_kind'

export const noEpoch = '00'.repeat(16)

const version = 1
const kindsByNumber = new Map<number, FrameKind>(
  Object.entries(frameKinds).map(([kind, number]) => [number, kind as FrameKind]),
)

export function encodeFrame({ kind, group, epoch, body }: GroupFrame): Uint8Array {
  const writer = new ByteWriter(34 + body.length).u8(version).u8(frameKinds[kind])
  for (const name of [group, epoch]) writer.put(hexDecode(name) as Uint8Array)
  return writer.put(body).finish()
}

export function decodeFrame(bytes: Uint8Array): Result<GroupFrame, FrameFault> {
  if (bytes.length > frameBytesMax) return err('group_frame_size')
  const reader = new ByteReader(bytes)
  const [number, kindNumber] = [reader.u8(), reader.u8()]
  const [group, epoch] = [hexEncode(reader.take(16)), hexEncode(reader.take(16))]
  if (!reader.isValid || number !== version) return err('group_frame_malformed')
  const kind = kindsByNumber.get(kindNumber)
  return kind === undefined
    ? err('group_frame_kind')
    : ok({ kind, group, epoch, body: reader.rest() })
}
