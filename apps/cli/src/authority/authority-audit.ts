// The audit log of an authority. It records each certificate that was issued or revoked, in a tree
// that others can check. The serving process writes the log; events of other commands wait in the
// register until a server runs.

import { join } from 'node:path'
import type { AuthorityAudit, AuthorityEvent } from '@myelin/authority'
import type { Logger } from '@myelin/base'
import type { AuditFields } from '@myelin/guard/audit'
import type { KeyProvider } from '@myelin/identity'

const keyLabel = 'audit-log'

export interface OpenedAudit extends AuthorityAudit, AsyncDisposable {
  readonly file: string
  /**
   * The name of the log: the id of its own key, or the name that the log had before. `myelin audit
   * verify` needs it.
   */
  readonly signer: string
}

/** Returns undefined if the key provider cannot create the Ed25519 key that signs such logs. Throws `NODE_AUDIT`. */
export async function openAuthorityAudit(
  home: string,
  keys: KeyProvider,
  logger: Logger,
): Promise<OpenedAudit | undefined> {
  if (!keys.algorithms.includes('ed25519')) return undefined
  const { AuditLog, noteSigner, timestamp } = await import('@myelin/guard/audit')
  const { logOriginOf, SqliteAuditStore } = await import('@myelin/node/audit')
  const { fileStore, systemClock, systemRandom } = await import('@myelin/base/system')
  const { agentIdOf } = await import('@myelin/identity')
  const { decodeSpki } = await import('@myelin/crypto')
  const key = (await keys.open(keyLabel)) ?? (await keys.generate(keyLabel, 'ed25519'))
  const agent = agentIdOf(decodeSpki('ed25519', key.publicKey) as Uint8Array)
  const file = join(home, 'audit', 'log.db')
  const store = await SqliteAuditStore.open(file)
  const parts = { clock: systemClock, random: systemRandom, logger }
  const signer = await logOriginOf({ ...parts, agent, log: store, store: fileStore(home) })
  const log = new AuditLog({ ...parts, store, signer: noteSigner('note', signer, key) })
  return {
    file,
    signer,
    record: async (event, atMs) => {
      const fields = { ...fieldsOf(event), timestamp: timestamp(atMs) }
      await log.append({ kind: 'CERTIFICATE', fields })
    },
    [Symbol.asyncDispose]: async () => {
      await log.close()
      await store[Symbol.asyncDispose]()
    },
  }
}

function fieldsOf(event: AuthorityEvent): Omit<AuditFields['CERTIFICATE'], 'timestamp'> {
  if (event.kind === 'credential-key') {
    const day = new Date(event.day * 86_400_000).toISOString().slice(0, 10)
    const issuer = `credentials of ${day}`
    return { event: 'issued', serial: '', issuer, subject: event.key, reason: 'BBS key' }
  }
  if ('measurement' in event) {
    const entry = { serial: '', issuer: 'measurements', subject: event.measurement }
    return event.kind === 'measurement-retired'
      ? { ...entry, event: 'revoked', reason: ['retired', ...event.successors].join(' ') }
      : { ...entry, event: 'issued', reason: 'reinstated' }
  }
  const { issuer } = event
  switch (event.kind) {
    case 'certificate-issued': {
      const { serialNumber: serial, subject, renews, attested } = event
      const reason = attested === undefined ? '' : `attested ${attested}`
      return { event: renews ? 'renewed' : 'issued', serial, issuer, subject, reason }
    }
    case 'certificate-revoked': {
      const { serialNumber: serial, reason } = event
      return { event: 'revoked', serial, issuer, subject: '', reason }
    }
    case 'issuer-distrusted':
      return { event: 'revoked', serial: '', issuer, subject: issuer, reason: 'distrusted' }
  }
}
