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
import { type AuditLog, type AuditStore, decodeCheckpoint, decodeNote } from '@myelin/guard/audit'
import { decodePemChain } from '@myelin/identity/x509'
import {
  type AnchorState,
  comparedWithLog,
  loadAnchorState,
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
  const of = `${origin} ${host.configuration.audit.rekorUrl}`
  const known = await loadAnchorState(host.store, of)
  const state = known
    ? await comparedWithLog(known, log.head, (range) => store.prove(range)).catch(() => known)
    : { of, size: 0, coveredMs: host.clock.wallMs() }
  // An agent that restarts often must become overdue, too. The first round reports a disk that fails.
  if (state !== known) await saveAnchorState(host.store, state).catch(() => {})
  return new AnchorKeeper(host, log, state)
}

class AnchorKeeper implements AuditAnchors {
  readonly #host: AuditHost
  readonly #log: AuditLog
  readonly #closing = new AbortController()
  #state: AnchorState
  #failure: { readonly reason: string; readonly count: number } | undefined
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
    return { state: this.#state, size, cautions: this.#cautions, failure: this.#failure?.reason }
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
      this.#failure = undefined
      this.#plan(Number.POSITIVE_INFINITY)
    } catch (error) {
      if (this.#closing.signal.aborted) return
      const reason = describeError(error)
      if (reason !== this.#failure?.reason)
        this.#host.logger.log('warn', 'audit-anchor-failed', { reason })
      this.#failure = { reason, count: (this.#failure?.count ?? 0) + 1 }
      this.#plan(backoffBoundMs(this.#failure.count, { firstMs, maxMs: againMsMax }))
    }
  }

  async #anchor(): Promise<void> {
    const { clock, store, logger } = this.#host
    const coveredMs = clock.wallMs()
    const anchor = this.#log.head.size > this.#state.size ? await this.#publish() : undefined
    if (anchor !== undefined) logger.log('info', 'audit-anchored', anchor)
    this.#state = { ...this.#state, ...anchor, coveredMs }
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
    return { rekor, timestampUrl: audit.timestampUrl, timestampRoots, signal: this.#closing.signal }
  }
}
