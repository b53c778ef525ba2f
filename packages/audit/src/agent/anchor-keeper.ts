// Anchors the log of a running agent at an interval, if it has grown. A failure never stops the agent:
// it is tried again, and shown in the health report.

import { readFile } from 'node:fs/promises'
import {
  type AnchorOptions,
  anchorCautions,
  anchorCheckpoint,
  rekorKeyOf,
} from '@myelin/audit/anchors'
import { backoffBoundMs, describeError, hexEncode, type Timer, utf8Encode } from '@myelin/base'
import { httpRules } from '@myelin/config'
import { type AuditLog, type AuditStore, decodeCheckpoint, decodeNote } from '@myelin/guard/audit'
import { decodePemChain } from '@myelin/identity/x509'
import {
  type AnchorState,
  continuedState,
  loadAnchorState,
  type PresentLog,
  saveAnchorState,
} from './anchor-state.ts'
import type { AuditAnchors, AuditHost } from './late-audit.ts'

/** The wait after a start, which keeps commands that open the home for one call from publishing. */
const firstMs = 5000
const againMsMax = 300_000

export async function keepAnchored(
  host: AuditHost,
  log: AuditLog,
  { origin, store }: { readonly origin: string; readonly store: AuditStore },
): Promise<AuditAnchors> {
  const [{ rekorUrl }, nowMs] = [host.configuration.audit, host.clock.wallMs()]
  const known = await loadAnchorState(host.store)
  // A log that cannot give the proof does not match its anchor.
  const prove: PresentLog['prove'] = (range) => store.prove(range).catch(() => [])
  const state = known
    ? await continuedState(known, { origin, rekorUrl, head: log.head, prove }, nowMs)
    : { of: `${origin} ${rekorUrl}`, size: 0, coveredMs: nowMs }
  // An agent that restarts often must become overdue, too. The first round reports a disk that fails.
  if (state !== known) await saveAnchorState(host.store, state).catch(() => {})
  return new AnchorKeeper(host, log, state)
}

class AnchorKeeper implements AuditAnchors {
  readonly #host: AuditHost
  readonly #log: AuditLog
  readonly #closing = new AbortController()
  #state: AnchorState
  #failures = 0
  #cautions: readonly string[] = []
  #timer: Timer | undefined
  #round: Promise<void> | undefined

  constructor(host: AuditHost, log: AuditLog, state: AnchorState) {
    this.#host = host
    this.#log = log
    this.#state = state
    const dueMs = state.coveredMs + host.configuration.audit.anchorIntervalMs
    this.#plan(Math.max(firstMs, state.index === undefined ? 0 : dueMs - host.clock.wallMs()))
  }

  get status(): AuditAnchors['status'] {
    const { size } = this.#log.head
    return { state: this.#state, size, cautions: this.#cautions, failure: this.#state.failure }
  }

  async close(): Promise<void> {
    this.#closing.abort()
    this.#timer?.cancel()
    await this.#round
  }

  #plan(delayMs: number): void {
    const { clock, configuration } = this.#host
    if (this.#closing.signal.aborted) return
    this.#timer = clock.setTimer(Math.min(delayMs, configuration.audit.anchorIntervalMs), () => {
      this.#round = this.#try()
    })
  }

  async #try(): Promise<void> {
    try {
      await this.#anchor()
      this.#failures = 0
      this.#plan(Number.POSITIVE_INFINITY)
    } catch (error) {
      if (this.#closing.signal.aborted) return
      const reason = describeError(error)
      const isNew = this.#failures === 0 || reason !== this.#state.failure
      this.#state = { ...this.#state, failure: reason }
      if (isNew) {
        this.#host.logger.log('warn', 'audit-anchor-failed', { reason })
        await saveAnchorState(this.#host.store, this.#state).catch(() => {})
      }
      this.#plan(backoffBoundMs(++this.#failures, { firstMs, maxMs: againMsMax }))
    }
  }

  async #anchor(): Promise<void> {
    const { clock, store, logger } = this.#host
    const coveredMs = clock.wallMs()
    const anchor = this.#log.head.size > this.#state.size ? await this.#publish() : undefined
    if (anchor !== undefined) logger.log('info', 'audit-anchored', anchor)
    this.#state = { ...this.#state, ...anchor, coveredMs, failure: undefined }
    await saveAnchorState(store, this.#state)
  }

  async #publish(): Promise<Required<Pick<AnchorState, 'size' | 'index' | 'root'>>> {
    const services = await this.#services()
    const checkpoint = await this.#log.checkpoint()
    const note = decodeNote(utf8Encode(checkpoint))
    const head = note.ok ? decodeCheckpoint(note.value.text) : note
    if (!head.ok) throw new Error('the checkpoint of the log cannot be read')
    const anchor = await anchorCheckpoint(checkpoint, services)
    this.#cautions = anchorCautions(services, anchor)
    return { size: head.value.size, index: anchor.index, root: hexEncode(head.value.root) }
  }

  /** The files are read each time, so a new key needs no restart. */
  async #services(): Promise<AnchorOptions> {
    const { audit } = this.#host.configuration
    const read = async <Value>(
      setting: 'rekorKeyFile' | 'timestampRootFile',
      decode: (pem: string) => Value | undefined,
    ) => {
      const file = audit[setting]
      if (file === undefined) return undefined
      const value = await readFile(file, 'utf8').then(decode, () => undefined)
      if (value !== undefined) return value
      throw new Error(`the file of audit.${setting} cannot be read, or holds something else`)
    }
    const timestampRoots = await read('timestampRootFile', (pem) => {
      const roots = decodePemChain(pem)
      return roots.ok && roots.value.length > 0 ? roots.value : undefined
    })
    const rekor = { url: audit.rekorUrl ?? '', key: await read('rekorKeyFile', rekorKeyOf) }
    const [http, { signal }] = [httpRules(this.#host.configuration), this.#closing]
    return { rekor, timestampUrl: audit.timestampUrl, timestampRoots, http, signal }
  }
}
