// A witness (C2SP tlog-witness v1). It only cosigns a checkpoint if the log has grown from the last
// one that it has cosigned. What it has seen is durable before it answers, so a log that shows two
// histories is detected. It keeps the two signed checkpoints as evidence.

import {
  base64urlEncode,
  type Clock,
  equalBytes,
  KeyedMutex,
  type Logger,
  type Store,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { sha256, verifyMerkleConsistency } from '@myelin/crypto'
import { GuardError } from '../errors.ts'
import { type Checkpoint, decodeCheckpoint } from './checkpoint.ts'
import { witnessLogsMax } from './limits.ts'
import { type NoteKey, type NoteSigner, verifyNote } from './note-key.ts'
import type { AddCheckpoint } from './ports.ts'
import { decodeNote, encodeSignatures } from './signed-note.ts'
import { decodeAddCheckpoint } from './witness-request.ts'

/** Options of a witness. */
export interface WitnessOptions {
  /** One or more keys of this witness, under its name. */
  readonly signers: readonly NoteSigner[]
  /** The logs that it follows, identified by the keys that sign their checkpoints. */
  readonly logs: readonly NoteKey[]
  /** A durable store that this witness does not share. */
  readonly store: Store
  readonly clock: Clock
  readonly logger: Logger
}

/** The HTTP response. */
export interface WitnessAnswer {
  readonly status: 200 | 400 | 403 | 404 | 409 | 422
  readonly type: 'text/plain; charset=utf-8' | 'text/x.tlog.size'
  readonly body: string
}

/** Cosigns the checkpoints of logs. */
export class Witness {
  readonly #options: WitnessOptions
  /**
   * Requests about one log are handled one after the other, so that what was checked is still true
   * when it is written.
   */
  readonly #originMutex = new KeyedMutex<string>()

  /** Throws `GUARD_AUDIT_KEY` if there are too many logs. */
  constructor(options: WitnessOptions) {
    if (options.logs.length > witnessLogsMax) {
      const text = `a witness can follow at most ${witnessLogsMax} logs, not ${options.logs.length}`
      throw new GuardError('GUARD_AUDIT_KEY', text, { kind: 'usage' })
    }
    this.#options = options
  }

  /** Rejects only if the store fails. Nothing is cosigned then. */
  async addCheckpoint(body: Uint8Array): Promise<WitnessAnswer> {
    const request = decodeAddCheckpoint(body)
    if (!request.ok) return refusal(400, request.fault)
    const note = decodeNote(utf8Encode(request.value.checkpoint))
    const checkpoint = note.ok ? decodeCheckpoint(note.value.text) : note
    if (!note.ok || !checkpoint.ok) return refusal(400, 'the checkpoint is malformed')
    const keys = this.#options.logs.filter(({ name }) => name === checkpoint.value.origin)
    if (keys.length === 0) return refusal(404, 'this log is not followed here')
    if (!verifyNote(note.value, keys).ok) return refusal(403, 'no key of this log has signed that')
    return this.#originMutex.run(checkpoint.value.origin, () =>
      this.#consider(request.value, checkpoint.value, note.value.text),
    )
  }

  async #consider(
    request: AddCheckpoint,
    checkpoint: Checkpoint,
    text: string,
  ): Promise<WitnessAnswer> {
    const { oldSize, proof } = request
    if (oldSize > checkpoint.size)
      return refusal(400, 'the old size is above that of the checkpoint')
    const path = pathOf(checkpoint.origin)
    const seen = await this.#seen(path)
    const known = seen?.checkpoint ?? { size: 0 }
    if (oldSize !== known.size) return sizeAnswer(known.size)
    if (seen !== undefined && seen.checkpoint.size === checkpoint.size) {
      if (!equalBytes(seen.checkpoint.root, checkpoint.root)) {
        await this.#keepEvidence(path, seen.note, request.checkpoint)
        return sizeAnswer(known.size)
      }
      if (proof.length > 0) return refusal(422, 'a proof between equal trees is empty')
    } else if (seen !== undefined && seen.checkpoint.size > 0) {
      if (!verifyMerkleConsistency(seen.checkpoint, checkpoint, proof)) {
        return refusal(422, 'the proof does not show that the log has only grown')
      }
    } else if (proof.length > 0) return refusal(422, 'a proof from an empty tree is empty')
    await this.#options.store.put(path, utf8Encode(request.checkpoint))
    const atSeconds = Math.floor(this.#options.clock.wallMs() / 1000)
    const signatures = await Promise.all(
      this.#options.signers.map((signer) => signer.sign(text, atSeconds)),
    )
    return { status: 200, type: 'text/plain; charset=utf-8', body: encodeSignatures(signatures) }
  }

  async #seen(path: string) {
    const bytes = await this.#options.store.get(path)
    if (bytes === undefined) return undefined
    const note = decodeNote(bytes)
    const checkpoint = note.ok ? decodeCheckpoint(note.value.text) : note
    // Starting again would let a log rewrite its past.
    if (!checkpoint.ok) {
      const text = `${path} is damaged (${checkpoint.fault}); restore it from a backup, or create a new key for the witness`
      throw new GuardError('GUARD_AUDIT_STOPPED', text, { kind: 'fatal' })
    }
    return { checkpoint: checkpoint.value, note: utf8Decode(bytes) ?? '' }
  }

  /**
   * Two checkpoints have the same size, different roots and valid signatures: the log has shown two
   * histories.
   */
  async #keepEvidence(path: string, seen: string, shown: string): Promise<void> {
    const evidence = `${path}.split-view`
    this.#options.logger.log('error', 'audit-split-view', { evidence })
    // The first proof is enough. With more, the log could fill the disk.
    if ((await this.#options.store.get(evidence)) !== undefined) return
    await this.#options.store.put(evidence, utf8Encode(`${seen}\n${shown}`))
  }
}

function pathOf(origin: string): string {
  return `logs/${base64urlEncode(sha256(utf8Encode(origin))).replace(/^-/, 'x')}`
}

function refusal(status: 400 | 403 | 404 | 422, why: string): WitnessAnswer {
  return { status, type: 'text/plain; charset=utf-8', body: `${why}\n` }
}

function sizeAnswer(size: number): WitnessAnswer {
  return { status: 409, type: 'text/x.tlog.size', body: `${size}\n` }
}
