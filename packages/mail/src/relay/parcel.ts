// A parcel: encrypted mail with the information that its keeper needs. That is the readable part of
// the encrypted mail, its priority, and what a receipt has to contain: number and random id of each
// mail.
//
//   version(u8) ‖ priority(u8) ‖ count(u16) ‖ count × { priority(u8) ‖ sequence(u64) ‖ id(16) } ‖ sealed mail

import { ByteReader, ByteWriter, err, ok, packetPayloadBytesMax, type Result } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import type { Priority } from '@myelin/session'
import { mailBatchMessagesMax } from '../mailbox/limits.ts'
import { mailIdBytes } from '../mailbox/mail-codec.ts'
import { type Mail, mailPriorities, type PathState } from '../mailbox/ports.ts'

/** What a receipt needs to know about one mail in a parcel. */
export type ParcelEntry = Pick<Mail, 'priority' | 'sequence' | 'id'>

/** Encrypted mail with what a relay or broker needs to know about it. */
export interface Parcel {
  readonly priority: Priority
  readonly entries: readonly ParcelEntry[]
  /** Made by `sealMail`. */
  readonly sealed: Uint8Array
}

/** A relay or broker that keeps parcels until their recipients fetch them. */
export interface MailKeeper {
  /** A name for logs and explanations, which also identifies the keeper. */
  readonly name: string
  /**
   * Resolves when the parcel is durable there, with signed receipts if the keeper has a key to sign
   * them. A parcel that comes twice is kept once. Rejects with `tooLargeForPath` if it never has room for this one.
   */
  keep(to: AgentId, parcel: Parcel, signal: AbortSignal): Promise<Uint8Array | undefined>
  /** The connection to the keeper, if its progress can be seen. */
  readonly link?: {
    transferredBytes(): number
    /** How long it may stand still although the keeper works, in ms. */
    outageMs(): number
    /** Whether it is far, and would be idle without further parcels in flight. */
    hasRoom(): boolean
  }
}

/** Finds the keepers of each agent's mail. */
export interface MailKeepers {
  /**
   * Returns the keepers that accept parcels for the agent now, the best first. `reason` explains an
   * empty list.
   */
  of(agent: AgentId): { readonly open: readonly MailKeeper[]; readonly reason: string }
  /** False if the agent has no keeper, not even one that is away. */
  hasAny?(agent: AgentId): boolean
  /** Starts to look for the newest record of an agent. `watch` reports when it was found. */
  seekRecord?(agent: AgentId): void
  /** Called when there is mail for the agent, until the result is disposed. */
  need?(agent: AgentId): Disposable
  /** `hasLost` says that a keeper has lost its parcels. */
  watch?(changed: (agent?: AgentId, hasLost?: boolean) => void): Disposable
}

/** Why a parcel could not be decoded. */
export type ParcelFault = 'parcel_version' | 'parcel_truncated' | 'parcel_count' | 'parcel_entry'

/**
 * The id is the same for the same mails, however often they are encrypted. A keeper uses it to
 * recognise a parcel whose receipt was lost.
 */
export function parcelIdOf(entries: readonly ParcelEntry[]): Uint8Array {
  return sha256(encodeEntries(entries)).slice(0, mailIdBytes)
}

/** The result of `MailPath.reaches` if there is no keeper. */
export const closed = (reason: string): PathState => ({ isOpen: false, reason })

const version = 1

/** Encodes a parcel. */
export function encodeParcel({ priority, entries, sealed }: Parcel): Uint8Array {
  const listed = encodeEntries(entries)
  const writer = new ByteWriter(4 + listed.length + sealed.length, packetPayloadBytesMax)
  writer.u8(version).u8(mailPriorities.indexOf(priority)).u16(entries.length)
  return writer.put(listed).put(sealed).finish()
}

function encodeEntries(entries: readonly ParcelEntry[]): Uint8Array {
  const bytes = entries.length * (9 + mailIdBytes)
  const writer = new ByteWriter(bytes, mailBatchMessagesMax * (9 + mailIdBytes))
  for (const { priority, sequence, id } of entries)
    writer.u8(mailPriorities.indexOf(priority)).u53(sequence).put(id)
  return writer.finish()
}

/** Decodes a parcel. The encrypted mail is a view of `bytes` and is not examined. */
export function decodeParcel(bytes: Uint8Array): Result<Parcel, ParcelFault> {
  const reader = new ByteReader(bytes)
  if (reader.u8() !== version) return err('parcel_version')
  const priority = mailPriorities[reader.u8()]
  const count = reader.u16()
  if (!reader.isValid) return err('parcel_truncated')
  if (count === 0 || count > mailBatchMessagesMax) return err('parcel_count')
  const entries: ParcelEntry[] = []
  for (let i = 0; i < count; i += 1) {
    const of = mailPriorities[reader.u8()]
    const [sequence, id] = [reader.u53(), reader.take(mailIdBytes)]
    if (!reader.isValid) return err('parcel_truncated')
    if (of === undefined) return err('parcel_entry')
    entries.push({ priority: of, sequence, id })
  }
  if (priority === undefined) return err('parcel_entry')
  return ok({ priority, entries, sealed: reader.rest() })
}
