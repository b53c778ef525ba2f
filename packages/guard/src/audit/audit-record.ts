// The records of the audit log: a kind and its fields as canonical JSON (RFC 8785), such as
// {"NEURAL_NET_AUTH":{"capabilities":"0000000f",…}}. Every record has an event and a time (RFC
// 3339, UTC).

import { err, ok, type Result, utf8Encode } from '@myelin/base'
import { type AgentId, type CapabilityMask, capabilityText } from '@myelin/identity'
import { canonicalJson, type JsonValue, parseCanonicalJson } from '@myelin/wire'
import { auditEntryBytesMax } from './limits.ts'

/** A text, or a commitment to a text that can be deleted. */
export type AuditText = string | Commitment

/** The fields of each kind, with the names that the log uses. */
export interface AuditFields {
  /** An authenticated peer, and whether it was admitted. */
  readonly NEURAL_NET_AUTH: {
    readonly event: 'peer_authenticated' | 'peer_refused'
    readonly peer_id: AuditText
    /** Empty if the peer has shown no certificate, like the organization. */
    readonly certificate_cn: AuditText
    readonly organization: AuditText
    /** The capabilities as eight hexadecimal digits. */
    readonly capabilities: string
    readonly timestamp: string
  }
  readonly CERTIFICATE: {
    readonly event: 'issued' | 'renewed' | 'revoked'
    /** In hexadecimal. */
    readonly serial: string
    readonly issuer: AuditText
    readonly subject: AuditText
    /** The reason for a revocation; otherwise empty. */
    readonly reason: string
    readonly timestamp: string
  }
  /** An event of the security log, which is mostly a refusal. */
  readonly SECURITY: {
    readonly event: string
    readonly severity: string
    readonly peer_id: AuditText
    /** The reason as a code; empty if the event says everything. */
    readonly reason: string
    readonly detail: AuditText
    readonly timestamp: string
  }
  readonly POLICY: {
    readonly event: 'loaded' | 'changed'
    /** The name of the policy: `roles` or `rates`. */
    readonly policy: string
    /** The SHA-256 of its canonical JSON in hexadecimal. */
    readonly digest: string
    readonly timestamp: string
  }
  /** What a round of a training costs in privacy, before it begins. */
  readonly TRAINING: {
    readonly event: 'round_paid' | 'round_refused'
    readonly round: number
    /** How much may be known about one example, and the budget, as epsilon and delta. */
    readonly epsilon: number
    readonly epsilon_max: number
    readonly delta: number
    readonly noise: number
    /** Which examples a step uses: `poisson`, `all` or `once`. */
    readonly sampling: string
    readonly timestamp: string
  }
  /** A peer's use of a shared tool server, port or folder. */
  readonly SHARE: {
    readonly event: 'connected' | 'called' | 'refused' | 'received' | 'failed'
    readonly peer_id: AuditText
    /** Its kind and name, such as `mcp/notes`. */
    readonly share: string
    /** The method of MCP; otherwise empty. */
    readonly method: string
    /** The tool or prompt of a call, the folder of a transfer, or the code of a failure. */
    readonly name: AuditText
    readonly timestamp: string
  }
  /** An action of the owner in the dashboard, before it is done and after. */
  readonly DASHBOARD: {
    readonly event: 'requested' | 'done' | 'failed'
    /** Such as `jobs.cancel`. */
    readonly action: string
    /** What it concerns, without the text that the person has written. */
    readonly subject: AuditText
    /** The code of a failure; otherwise empty. */
    readonly reason: string
    readonly timestamp: string
  }
  /** An event of the audit log itself. */
  readonly AUDIT_LOG: {
    readonly event: 'opened' | 'records_lost' | 'entries_moved' | 'personal_data_erased'
    /** The number of records or entries. */
    readonly count: number
    readonly detail: string
    readonly timestamp: string
  }
}

/** The kind of a record. */
export type AuditKind = keyof AuditFields

/** A record of the audit log. */
export type AuditRecord = {
  readonly [Kind in AuditKind]: { readonly kind: Kind; readonly fields: AuditFields[Kind] }
}[AuditKind]

/** The content of an authentication record. */
export interface AuthenticationFacts {
  readonly event: 'peer_authenticated' | 'peer_refused'
  readonly peer: AgentId
  /** From the peer's certificate; undefined if it has shown none. */
  readonly certificateCn?: string | undefined
  readonly organization?: string | undefined
  readonly capabilities?: CapabilityMask | undefined
  /** When it happened, as Unix time in ms. */
  readonly atMs: number
}

/** Makes the record of an authentication, with its peer, certificate and outcome. */
export function authenticationRecord(facts: AuthenticationFacts): AuditRecord {
  const { event, peer, certificateCn = '', organization = '', capabilities = 0, atMs } = facts
  return {
    kind: 'NEURAL_NET_AUTH',
    // In the order in which they are written.
    fields: {
      capabilities: capabilityText(capabilities),
      certificate_cn: certificateCn,
      event,
      organization,
      peer_id: peer,
      timestamp: timestamp(atMs),
    },
  }
}

/** Returns RFC 3339 text in UTC with milliseconds. */
export function timestamp(atMs: number): string {
  return new Date(atMs).toISOString()
}

/** Throws `WIRE_CANONICAL_VALUE` for fields that JSON cannot express. */
export function auditRecordText({ kind, fields }: AuditRecord): string {
  return canonicalJson({ [kind]: fields })
}

/** Encodes a record as UTF-8. */
export function encodeAuditRecord(record: AuditRecord): Uint8Array {
  return utf8Encode(auditRecordText(record))
}

/** A decoded record. A later version may have added its kind. */
export interface ReadRecord {
  readonly kind: string
  readonly fields: Readonly<Record<string, JsonValue>>
}

/** Decodes a record. */
export function decodeAuditRecord(bytes: Uint8Array): Result<ReadRecord, 'record_malformed'> {
  if (bytes.length > auditEntryBytesMax) return err('record_malformed')
  const read = parseCanonicalJson(bytes)
  if (!read.ok || !isObject(read.value)) return err('record_malformed')
  const [[kind, fields] = [], more] = Object.entries(read.value)
  if (kind === undefined || more !== undefined || !isObject(fields)) return err('record_malformed')
  return ok({ kind, fields })
}

function isObject(value: JsonValue | undefined): value is Readonly<Record<string, JsonValue>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
/** Stands for a text whose content is stored outside of the log. */
export type Commitment = { readonly commitment: string }
