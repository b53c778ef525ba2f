// The evidence that an auditor asks for, in one JSON document that the agent signs: versions,
// settings, rules, certificates, algorithms, the newest checkpoint of the audit log, and the
// controls with the tests behind them. It holds no secrets and no messages.
//
// The signed text is `myelin evidence 1`, a zero byte and the canonical JSON (RFC 8785) of
// `evidence`, signed with the agent's Ed25519 key. The document can be checked by itself if you
// know the agent id.

import {
  base64urlDecode,
  base64urlEncode,
  concatBytes,
  err,
  ok,
  ownVersion,
  type Result,
  utf8Encode,
} from '@myelin/base'
import { frameworks, type Mechanism, mechanisms } from '@myelin/compliance'
import { verifyEd25519 } from '@myelin/crypto'
import type { AuditLog } from '@myelin/guard/audit'
import { type AgentId, capabilityNames, parseAgentId, publicKeyOf } from '@myelin/identity'
import {
  capabilitiesOf,
  decodeCertificate,
  modernAlgorithms,
  nameText,
} from '@myelin/identity/x509'
import { presentTlsGroups, tlsSuites } from '@myelin/transport'
import { canonicalJson, type JsonValue } from '@myelin/wire'
import type { AgentCore } from '../core.ts'

export interface SignedEvidence {
  readonly evidence: JsonValue
  readonly agent: AgentId
  /** Base64url. */
  readonly signature: string
}

export interface EvidenceParts {
  readonly agent: Pick<AgentCore, 'security' | 'configuration' | 'fabric' | 'trust'>
  readonly auditLog: AuditLog | undefined
  readonly nowMs: number
  sign(message: Uint8Array): Uint8Array | Promise<Uint8Array>
}

const context = utf8Encode('myelin evidence 1\0')

export async function signEvidence({
  agent,
  auditLog,
  nowMs,
  sign,
}: EvidenceParts): Promise<SignedEvidence> {
  const { configuration, trust } = agent
  const { certificates, access, log: securityLog } = agent.security
  const { runtimeRisksOf } = await import('./runtime-risks.ts')
  const evidence = plain({
    made: new Date(nowMs).toISOString(),
    agent: { id: agent.fabric.id, name: agent.fabric.name },
    versions: { myelin: ownVersion(), node: process.version, openssl: process.versions.openssl },
    process: { folder: process.cwd(), risks: runtimeRisksOf(process.env, process.execArgv) },
    configuration,
    rules: access.guard.rules,
    restraints: access.guard.restraints.list(),
    trusted: trust.list(),
    certificates: (certificates.credentials?.chain ?? []).map(describe),
    algorithms: {
      sessions: configuration.session.ciphers,
      isHybridRequired: configuration.session.requireHybrid,
      tlsSuites: configuration.crypto?.isFips ? configuration.tls.suites : tlsSuites,
      tlsGroups: presentTlsGroups(),
      certificates: modernAlgorithms,
    },
    refusals: securityLog.counts,
    auditCheckpoint: (await auditLog?.checkpoint()) ?? null,
    controls: frameworks.map(({ name, controls }) => ({ name, controls })),
    mechanisms: Object.entries<Mechanism>(mechanisms).map(([name, mechanism]) => ({
      name,
      ...mechanism,
    })),
  })
  const signature = await sign(signedBytes(evidence))
  return { evidence, agent: agent.fabric.id, signature: base64urlEncode(signature) }
}

export type EvidenceFault = 'evidence_malformed' | 'evidence_signature'

/**
 * Returns the agent that signed the document, if the signature is valid. The content is then a
 * statement of that agent.
 */
export function verifyEvidence(text: string): Result<SignedEvidence, EvidenceFault> {
  const signed = parse(text)
  if (signed === undefined) return err('evidence_malformed')
  const signature = base64urlDecode(signed.signature)
  const agent = parseAgentId(signed.agent)
  if (signature === undefined || !agent.ok) return err('evidence_malformed')
  const isSigned = verifyEd25519(publicKeyOf(agent.value), signedBytes(signed.evidence), signature)
  return isSigned ? ok(signed) : err('evidence_signature')
}

function signedBytes(evidence: JsonValue): Uint8Array {
  return concatBytes(context, utf8Encode(canonicalJson(evidence)))
}

function parse(text: string): SignedEvidence | undefined {
  try {
    const value = JSON.parse(text) as Partial<SignedEvidence> | null
    const { evidence, agent, signature } = value ?? {}
    const isWhole = typeof agent === 'string' && typeof signature === 'string'
    return isWhole && evidence !== undefined ? { evidence, agent, signature } : undefined
  } catch {
    return undefined
  }
}

function describe(encoded: Uint8Array): object {
  const decoded = decodeCertificate(encoded)
  if (!decoded.ok) return { fault: decoded.fault }
  const { subject, issuer, serialNumber, notBeforeMs, notAfterMs } = decoded.value
  const capabilities = capabilitiesOf(decoded.value)
  return {
    subject: nameText(subject),
    issuer: nameText(issuer),
    serialNumber: Buffer.from(serialNumber).toString('hex'),
    notBefore: new Date(notBeforeMs).toISOString(),
    notAfter: new Date(notAfterMs).toISOString(),
    capabilities: capabilities.ok ? capabilityNames(capabilities.value) : null,
  }
}

/** Converts a value to what JSON holds, without undefined properties. */
function plain(value: object): JsonValue {
  return JSON.parse(JSON.stringify(value)) as JsonValue
}
