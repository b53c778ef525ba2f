// Anchors a checkpoint in Rekor, and compares a log with the anchors that Rekor has.

import { randomBytes } from 'node:crypto'
import { equalBytes, hexEncode, utf8Encode } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { merkleLeafHash, verifyMerkleInclusion } from '@myelin/crypto'
import {
  type AuditReader,
  checkLog,
  decodeNote,
  encodeNote,
  type LogDamage,
  type NoteKey,
  openCheckpoint,
} from '@myelin/guard/audit'
import { der } from '@myelin/identity/x509'
import type { HttpRules } from '@myelin/transport/http'
import { serviceClient } from '../service-client.ts'
import { anchorsMax, answerBytesMax, stampBytesMax } from './limits.ts'
import { bytesOf, decodeEntry, encodeEntryRequest, fieldOf, jsonOf } from './rekor-entry.ts'
import { openRekorCheckpoint, type RekorOptions, searchRekor } from './rekor-log.ts'
import { anchorError, ask } from './service.ts'
import { encodeStampRequest, verifyStamp } from './time-stamp.ts'

export { rekorKeyOf } from './rekor-log.ts'

/** The services of anchors. None has a default. */
export interface AnchorOptions {
  readonly rekor: RekorOptions
  /** The address of a time authority (RFC 3161). */
  readonly timestampUrl?: string | undefined
  /** Its roots in DER. Without any, it is not checked who has signed a time. */
  readonly timestampRoots?: readonly Uint8Array[] | undefined
  /** Ends `anchorCheckpoint`. Rekor may have the entry all the same. */
  readonly signal?: AbortSignal | undefined
  /** The proxy and the TLS rules for its requests. */
  readonly http?: HttpRules | undefined
}

/** A checkpoint in Rekor. */
export interface Anchor {
  /** The number of its entry in Rekor. */
  readonly index: number
  /** The time of its stamp as Unix time in ms, if it has a valid one. */
  readonly atMs: number | undefined
}

/** The result of `checkAnchors`. */
export interface AnchorCheck {
  /** True if the log has anchors and matches all, and the key has anchored no other log. With `timestampRoots`, one needs a valid stamp. */
  readonly isAnchored: boolean
  /** The largest anchor, with the number of entries that it covers. With `timestampRoots`, those with a valid stamp come first. */
  readonly largest: (Anchor & { readonly size: number }) | undefined
  readonly damage: LogDamage | undefined
  /** Names of further logs that the key has anchored, without those in `otherLogs`. */
  readonly unexplained: readonly string[]
  /** What could not be checked, in sentences. */
  readonly cautions: readonly string[]
}

const anchorRules: OptionRules<AnchorOptions> = {
  rekor: is.object,
  timestampUrl: is.text,
  timestampRoots: is.list,
  signal: is.signal,
  http: is.object,
}

/**
 * Publishes a signed checkpoint for good, without its cosignatures, and checks the answers. The result
 * has the text that was published, which is also what the stamp covers. Throws `NODE_ANCHOR`.
 */
export async function anchorCheckpoint(
  signed: string,
  options: AnchorOptions,
): Promise<Anchor & { readonly checkpoint: string; readonly stamp: Uint8Array | undefined }> {
  checkOptions('anchorCheckpoint', options, anchorRules)
  const { url, key, timeoutMs } = options.rekor
  const checkpoint = withoutCosignatures(signed)
  const note = utf8Encode(checkpoint)
  const { stamp, atMs } = await stampOf(note, options)
  const body = await encodeEntryRequest({ note, stamp: stamp ?? new Uint8Array(0) })
  const request = { url, path: 'api/v2/log/entries', post: { type: 'application/json', body } }
  const bounds = { bytesMax: answerBytesMax, timeoutMs, signal: options.signal }
  const bytes = await ask({
    service: 'rekor',
    client: serviceClient(options.http),
    ...request,
    ...bounds,
  })
  if (bytes === undefined) throw anchorError('rekor_refused', 'there is no Rekor v2 at the address')
  const answer = jsonOf(bytes)
  const envelope = fieldOf(answer, 'inclusionProof.checkpoint.envelope')
  const head = openRekorCheckpoint(typeof envelope === 'string' ? envelope : '', key)
  const entry = bytesOf(fieldOf(answer, 'canonicalizedBody'))
  const kept = decodeEntry(entry)
  if (!kept || !equalBytes(kept.note, note) || !equalBytes(kept.stamp, stamp ?? new Uint8Array(0)))
    throw anchorError('rekor_mismatch', 'it answered with another entry')
  // Protocol Buffers leave out a zero and an empty list.
  const number = fieldOf(answer, 'logIndex') ?? '0'
  const hashes = fieldOf(answer, 'inclusionProof.hashes') ?? []
  const index = typeof number === 'string' && /^\d{1,15}$/.test(number) ? Number(number) : -1
  const isIncluded =
    index >= 0 &&
    Array.isArray(hashes) &&
    verifyMerkleInclusion(index, merkleLeafHash(entry), head, hashes.map(bytesOf))
  if (!isIncluded) throw anchorError('rekor_not_included', 'its proof does not hold')
  return { index, atMs, checkpoint, stamp }
}

/**
 * Looks in Rekor for all checkpoints that `key` has signed, from entry `from` on, and compares the log
 * with them. `otherLogs` names logs of the key that you know of, and `earlierShards` the shards of
 * Rekor that were used before. Throws `NODE_ANCHOR`.
 */
export async function checkAnchors(
  log: AuditReader,
  options: AnchorOptions & {
    readonly key: NoteKey
    readonly from?: number | undefined
    readonly earlierShards?:
      | readonly (RekorOptions & { readonly from?: number | undefined })[]
      | undefined
    readonly otherLogs?: readonly string[] | undefined
  },
): Promise<AnchorCheck> {
  checkOptions('checkAnchors', options, {
    ...anchorRules,
    key: is.object,
    from: is.number,
    otherLogs: is.list,
    earlierShards: is.list,
  })
  const { key, rekor, timestampRoots: roots = [], otherLogs = [] } = options
  const notes = new Map<string, string>()
  const others = new Set<string>()
  let largest: AnchorCheck['largest']
  let stamped: AnchorCheck['largest']
  const visit = (entry: Uint8Array, index: number) => {
    const content = decodeEntry(entry)
    if (content === undefined) return
    const text = Buffer.from(content.note).toString()
    const name = text.split('\n', 1)[0] ?? ''
    const opened = openCheckpoint(content.note, { log: { ...key, name }, witnesses: [], quorum: 0 })
    if (!opened.ok) return
    if (notes.size + others.size >= anchorsMax)
      throw anchorError('anchors_too_many', 'begin the search at a later entry')
    if (name !== key.name) return void others.add(name)
    const { size, root } = opened.value.checkpoint
    notes.set(`${size} ${hexEncode(root)}`, text)
    if (size > (largest?.size ?? 0)) largest = { size, index, atMs: undefined }
    if (size <= (stamped?.size ?? 0)) return
    // A stranger can publish the checkpoint with a bad stamp, which must not make the log fail.
    const time = verifyStamp(content.stamp, { data: content.note, roots })
    if (time.ok) stamped = { size, index, atMs: time.value }
  }
  const shards = [...(options.earlierShards ?? []), { ...rekor, from: options.from }]
  const unsearched: string[] = []
  for (const [at, shard] of shards.entries()) {
    const { from } = await searchRekor({ ...shard, http: options.http }, shard.from, visit)
    const name = shards.length === 1 ? 'Rekor' : `shard ${at + 1}`
    if (from > 0) unsearched.push(`the first ${from} entries of ${name} were not searched`)
  }
  if (stamped && (roots.length > 0 || stamped.size === largest?.size)) largest = stamped
  const policy = { log: key, witnesses: [], quorum: 0 }
  const { damage, absent } = checkLog(log, { policy, checkpoints: [...notes.values()] })
  const unexplained = [...others].filter((name) => !otherLogs.includes(name))
  const newer = log.size - (largest?.size ?? log.size)
  const cautions = [
    ...anchorCautions({ ...options, rekor: shards.find((one) => !one.key) ?? rekor }, largest),
    ...unsearched,
    ...(absent
      ? [`the archived entries (${absent}) are not here; only their hashes were checked`]
      : []),
    ...(newer > 0 ? [`no anchor covers the newest entries (${newer})`] : []),
  ]
  const isAnchored =
    (roots.length > 0 ? stamped : largest) !== undefined &&
    damage === undefined &&
    unexplained.length === 0
  return { isAnchored, largest, damage, unexplained, cautions }
}

/** What these options leave unchecked about an anchor, in sentences. */
export function anchorCautions(options: AnchorOptions, anchor: Anchor | undefined): string[] {
  const cautions = options.rekor.key ? [] : ["Rekor's signature was not checked: no key was given"]
  if (anchor === undefined) return cautions
  if (anchor.atMs === undefined) cautions.push('the anchor has no valid time stamp')
  else if (!options.timestampRoots?.length)
    cautions.push('anyone can have signed the time: no root of a time authority was given')
  return cautions
}

/** Cosignatures can be larger than an entry of Rekor may be. */
function withoutCosignatures(checkpoint: string): string {
  const note = decodeNote(utf8Encode(checkpoint))
  const [origin] = checkpoint.split('\n', 1)
  const signatures = note.ok ? note.value.signatures.filter(({ name }) => name === origin) : []
  if (note.ok && signatures.length > 0) return encodeNote({ ...note.value, signatures })
  throw anchorError('note_malformed', 'pass a checkpoint that its log has signed')
}

async function stampOf(data: Uint8Array, options: AnchorOptions) {
  const { timestampUrl: url, timestampRoots: roots, rekor } = options
  if (url === undefined) return { stamp: undefined, atMs: undefined }
  const nonce = der.integer(randomBytes(16))
  const post = { type: 'application/timestamp-query', body: encodeStampRequest(data, nonce) }
  const bounds = { bytesMax: stampBytesMax, timeoutMs: rekor.timeoutMs, signal: options.signal }
  const stamp = await ask({
    service: 'timestamp',
    client: serviceClient(options.http),
    url,
    post,
    ...bounds,
  })
  if (stamp === undefined) throw anchorError('timestamp_refused', 'check the address')
  const time = verifyStamp(stamp, { data, nonce, roots })
  if (!time.ok) throw anchorError(time.fault, 'the answer of the time authority is refused')
  return { stamp, atMs: time.value }
}
