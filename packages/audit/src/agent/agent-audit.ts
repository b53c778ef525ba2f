// The audit log of an agent records which peers its sessions have proved, and the events of its
// security log. If the log is required, the record is on disk before a peer is admitted, and no
// peer is admitted while the log cannot be written.

import { join, resolve } from 'node:path'
import { httpWitnessWith, logOriginOf, originName, SqliteAuditStore } from '@myelin/audit'
import { describeError, emptyBytes, type Random, sleep, type Timer } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import type { CoreConfiguration } from '@myelin/config'
import { httpRules } from '@myelin/config'
import { encodeSpki } from '@myelin/crypto'
import type { RecordedEvent, SecurityLog } from '@myelin/guard'
import {
  type AuditFields,
  AuditLog,
  type AuditRecord,
  type AuditStore,
  authenticationRecord,
  MemoryAuditStore,
  noteSigner,
  timestamp,
} from '@myelin/guard/audit'
import type { AgentId, SigningKey } from '@myelin/identity'
import { attributeOf, decodeCertificate } from '@myelin/identity/x509'
import type { Admission, Candidate } from '@myelin/session'
import { isLocked, tryLock } from '@myelin/storage'
import {
  type AuditAnchors,
  type AuditHost,
  type Auditing,
  isAuditInUse,
  LateAudit,
} from './late-audit.ts'

const hourMs = 3_600_000
/** How long a start waits for the log: for any process, and for a command that opens the home for one call. */
const inUseWaitMs = 5000
const commandWaitMs = 120_000
const inUseLookMs = 250

interface CertificateNames {
  readonly certificateCn?: string | undefined
  readonly organization?: string | undefined
}

export interface AgentAuditParts extends AuditHost {
  readonly keys: LogOwner
  readonly random: Random
  readonly log: SecurityLog
  readonly waitsForAudit: boolean
}

/** The file of an agent's audit log. Undefined for an agent without a home, whose log is in memory. */
export function auditFileOf({
  home,
  audit,
}: Pick<CoreConfiguration, 'home'> & { readonly audit: Pick<CoreConfiguration['audit'], 'file'> }):
  | string
  | undefined {
  if (audit.file !== undefined) return resolve(audit.file)
  return home === undefined ? undefined : join(resolve(home), 'audit', 'log.db')
}

/** The agent's identity key, wherever it is stored. */
export interface LogOwner {
  readonly agent: AgentId
  readonly publicKey: Uint8Array
  sign(message: Uint8Array): Uint8Array | Promise<Uint8Array>
}

/** The agent signs its log with its own key, so a verifier needs only the agent's id. */
export function agentSigningKey(keys: LogOwner): SigningKey {
  return {
    algorithm: 'ed25519',
    publicKey: encodeSpki('ed25519', keys.publicKey),
    sign: async (message) => keys.sign(message),
  }
}

/**
 * Returns undefined if the configuration asks for no log. Rejects with `NODE_AUDIT` if a required
 * log cannot be opened. A best-effort log is opened later in that case.
 */
export async function openAgentAudit(parts: AgentAuditParts): Promise<Auditing | undefined> {
  const { configuration, clock, logger } = parts
  if (configuration.audit.mode === 'off') return undefined
  if (configuration.audit.mode === 'required') return await openWhenFree(parts)
  try {
    return await openAudit(parts)
  } catch (error) {
    logger.log('error', 'audit-stopped', { reason: describeError(error) })
    return new LateAudit(clock, async () => {
      const audit = await openAudit(parts)
      logger.log('info', 'audit-resumed')
      return audit
    })
  }
}

/** The other process runs in real time, whatever clock this agent has. */
async function openWhenFree(parts: AgentAuditParts): Promise<AgentAudit> {
  const file = parts.waitsForAudit ? auditFileOf(parts.configuration) : undefined
  let limitMs = inUseWaitMs
  for (let waitedMs = 0; ; waitedMs += inUseLookMs) {
    const hasCommand = file && waitedMs < commandWaitMs && isLocked(commandLockOf(file))
    if (hasCommand) limitMs = waitedMs + inUseWaitMs
    else
      try {
        return await openAudit(parts)
      } catch (error) {
        if (!parts.waitsForAudit || !isAuditInUse(error) || waitedMs >= limitMs) throw error
      }
    const waitMs = hasCommand ? commandWaitMs : inUseWaitMs
    if (waitedMs === 0) parts.logger.log('info', 'audit-in-use', { waitMs })
    await sleep(systemClock, inUseLookMs)
  }
}

/** This lock shows that the writer of a log is a command, which ends by itself. */
function commandLockOf(file: string): string {
  return `${file}.command`
}

async function openAudit(parts: AgentAuditParts): Promise<AgentAudit> {
  const { configuration, clock, logger } = parts
  const file = auditFileOf(configuration)
  const http = httpRules(configuration)
  const witnesses = configuration.audit.witnesses.map((text) => httpWitnessWith(text, http))
  const { agent } = parts.keys
  let store: AuditStore | undefined
  let origin: string
  try {
    store = file === undefined ? new MemoryAuditStore() : await SqliteAuditStore.open(file)
    // A restore leaves an empty name.
    if ((await parts.store.get(originName))?.length === 0)
      await (await import('./anchor-state.ts')).forgetAnchors(parts.store)
    origin = await logOriginOf({ ...parts, agent, log: store })
  } catch (error) {
    await store?.[Symbol.asyncDispose]()
    throw error
  }
  const signer = noteSigner('note', origin, agentSigningKey(parts.keys))
  const { checkpointIntervalMs, personalFields, quorum } = configuration.audit
  let audit: AgentAudit | undefined
  const log = new AuditLog({
    store,
    signer,
    clock,
    random: parts.random,
    logger,
    witnesses,
    quorum,
    checkpointIntervalMs,
    personalFields,
    stopped: (reason) => {
      logger.log('error', 'audit-stopped', { reason: describeError(reason) })
    },
    resumed: () => {
      logger.log('info', 'audit-resumed')
      audit?.tellLost()
    },
  })
  const isCommand = file !== undefined && !parts.waitsForAudit
  audit = new AgentAudit(parts, log, store)
  if (isCommand) audit.commandLock = tryLock(commandLockOf(file), { waitMs: inUseLookMs }).lock
  if (configuration.audit.rekorUrl === undefined) return audit
  try {
    audit.anchors = await (await import('./anchor-keeper.ts')).keepAnchored(parts, log, {
      origin,
      store,
    })
    return audit
  } catch (error) {
    await audit.close()
    throw error
  }
}

export class AgentAudit implements Auditing, AsyncDisposable {
  readonly log: AuditLog
  anchors: AuditAnchors | undefined
  commandLock: Disposable | undefined
  readonly #parts: AgentAuditParts
  readonly #store: AuditStore
  #lost = 0
  #timer: Timer | undefined
  #closed: Promise<void> | undefined

  constructor(parts: AgentAuditParts, log: AuditLog, store: AuditStore) {
    this.log = log
    this.#parts = parts
    this.#store = store
    parts.log.follow((event) => this.#record(securityRecord(event)))
    this.#record(this.#own('opened', log.head.size, 'the agent starts'))
    this.#keepYoung()
  }

  /**
   * Records the final decision on a peer. `areVerified` means that the certificate of an admitted
   * peer was checked, so that its content can be recorded.
   */
  async decided(
    candidate: Candidate,
    admission: Admission,
    areVerified: boolean,
  ): Promise<Admission> {
    const record = authenticationRecord({
      ...(areVerified && admission.isAdmitted ? certifiedNames(candidate) : {}),
      event: admission.isAdmitted ? 'peer_authenticated' : 'peer_refused',
      peer: candidate.peer.agent,
      capabilities: admission.isAdmitted ? admission.capabilities : undefined,
      atMs: this.#parts.clock.wallMs(),
    })
    if (this.#parts.configuration.audit.mode !== 'required' || !admission.isAdmitted) {
      this.#record(record)
      return admission
    }
    try {
      await this.log.append(record)
      return admission
    } catch {
      const detail = 'the audit log cannot be written'
      return { isAdmitted: false, code: 'SESSION_BUSY', detail }
    }
  }

  close(): Promise<void> {
    this.#timer?.cancel()
    this.#closed ??= Promise.all([this.anchors?.close(), this.log.close()])
      .then(() => this.#store[Symbol.asyncDispose]())
      .finally(() => this.commandLock?.[Symbol.dispose]())
    return this.#closed
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async record(record: AuditRecord): Promise<void> {
    if (this.#parts.configuration.audit.mode === 'required') await this.log.append(record)
    else this.#record(record)
  }

  /** Records how many records were dropped for lack of room, if there are any. */
  tellLost(): void {
    const count = this.#lost
    if (count === 0) return
    this.#lost = 0
    this.log.append(this.#own('records_lost', count, 'there was no room for them')).catch(() => {
      this.#lost += count
    })
  }

  /**
   * No caller waits for these records. Those that are dropped for lack of room are counted, and the
   * count is logged.
   */
  #record(record: AuditRecord): void {
    this.tellLost()
    this.log.append(record).catch(() => {
      this.#lost += 1
    })
  }

  /** A record of the log about itself. */
  #own(event: AuditFields['AUDIT_LOG']['event'], count: number, detail: string): AuditRecord {
    const fields = { count, detail, event, timestamp: timestamp(this.#parts.clock.wallMs()) }
    return { kind: 'AUDIT_LOG', fields }
  }

  /** Once an hour, entries that are older than the configured age are moved to the archive. */
  #keepYoung(): void {
    const { configuration, clock, logger } = this.#parts
    const { keepDays } = configuration.audit
    if (keepDays === 0 || !(this.#store instanceof SqliteAuditStore)) return
    this.#store.archive(clock.wallMs() - keepDays * 24 * hourMs).then(
      (count) => {
        if (count > 0) this.#record(this.#own('entries_moved', count, 'to the archive'))
      },
      (error) => logger.log('warn', 'audit-archive-failed', { reason: describeError(error) }),
    )
    this.#timer = clock.setTimer(hourMs, () => this.#keepYoung())
  }
}

/** The names in a peer's certificate. */
function certifiedNames({ credentials }: Candidate): CertificateNames {
  const leaf = decodeCertificate(credentials?.chain[0] ?? emptyBytes)
  if (!leaf.ok) return {}
  const { subject } = leaf.value
  return {
    certificateCn: attributeOf(subject, 'commonName'),
    organization: attributeOf(subject, 'organization'),
  }
}

export function securityRecord({
  kind,
  severity,
  agent,
  reason,
  detail,
  atMs,
}: RecordedEvent): AuditRecord {
  return {
    kind: 'SECURITY',
    fields: {
      detail: detail ?? '',
      event: kind,
      peer_id: agent ?? '',
      reason: reason ?? '',
      severity,
      timestamp: timestamp(atMs),
    },
  }
}
