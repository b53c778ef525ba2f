// The HTTPS interface of an authority. New agents get their first certificate with a join token,
// and each later one with the previous certificate:
//
//   GET  /roots/<SHA-256>   the root certificate with that fingerprint, which a new agent checks first
//   GET  /issuers           the certificates of all issuers in PEM, because TLS cannot carry hybrid ones
//   POST /enrol             { "token": "<base64url>", "request": "<PEM>" }
//   POST /renew             { "request": "<PEM>", "proof": "<base64url>" }, over TLS with the certificate
//                           that is to be replaced; only members need the proof (renewal-proof.ts)
//
// Both answer { "chain": "<PEM>" }, or { "fault": "token_used" } with a status of at least 400.
// Attested tokens and certificates also need evidence (attested/evidence-messages.ts).
// POST /credential gives an anonymous credential (anonymous/credential-messages.ts).

import type { TLSSocket } from 'node:tls'
import { base64urlDecode, emptyBytes, equalBytes, parseBoundedJson, utf8Decode } from '@myelin/base'
import {
  decodeCertificate,
  decodeCertificateRequest,
  decodePem,
  myelinOids,
} from '@myelin/identity/x509'
import type { CredentialDesk } from '../anonymous/credential-desk.ts'
import { type CredentialFault, encodeCredential } from '../anonymous/credential-messages.ts'
import type { CertificateAuthority } from '../certificate-authority.ts'
import { MembersError } from '../errors.ts'
import { fieldsOf } from '../http-client.ts'
import { type HybridTrust, isHybridPeer } from '../hybrid-peers.ts'
import type { EnrolmentFault } from '../issuing/enrolment-tokens.ts'
import type { IssuedCertificate, RenewalFault } from '../issuing/issuance.ts'
import type { Issuer } from '../issuing/issuer.ts'
import { pemOf } from '../issuing/issuer-table.ts'
import { certificateFingerprint } from '../revocation/trust-bundle.ts'
import type { RouteAnswer, RouteRequest, Routes } from './routes.ts'

/** Faults of the interface, in addition to those of the authority. */
export type RequestFault =
  /** The body is not the JSON above, or contains no PEM. */
  | 'body_malformed'
  /** There is no client certificate, or none from a root of this authority. */
  | 'client_certificate'

export type EnrolmentRefusal = RequestFault | EnrolmentFault | RenewalFault | CredentialFault

/** The same request may succeed later with these. */
const statuses: Partial<Record<EnrolmentRefusal, number>> = {
  client_certificate: 401,
  token_unknown: 403,
  token_expired: 403,
  token_used: 403,
  evidence_required: 403,
  evidence_unverifiable: 503,
  certificate_unknown: 403,
  certificate_revoked: 403,
  certificate_expired: 403,
  issuer_distrusted: 403,
  issuer_unknown: 503,
  issuer_key_absent: 503,
  grants_unreadable: 503,
  credentials_off: 404,
}

export function enrolmentRoutes(authority: CertificateAuthority, desk?: CredentialDesk): Routes {
  return async (request) => {
    const { method, path } = request
    const [, fingerprint] = /^\/roots\/([0-9a-f]{64})$/.exec(path) ?? []
    if (method === 'GET' && fingerprint !== undefined) return answerRoot(authority, fingerprint)
    if (method === 'GET' && path === '/issuers')
      return { status: 200, body: pemOf(trustOf(authority).issuers) }
    if (method === 'POST' && path === '/credential') return credential(authority, desk, request)
    const route = method === 'POST' ? routes.get(path) : undefined
    if (route === undefined) return { status: 404, body: 'unknown path\n' }
    return await route(authority, request).catch((error: unknown) => {
      if (!(error instanceof MembersError)) throw error
      authority.parts.log.log('warn', 'members-refused', { error: error.message })
      const body = JSON.stringify({ fault: error.fault })
      return { status: error.kind === 'recoverable' ? 503 : 403, headers: json, body }
    })
  }
}

type Route = (authority: CertificateAuthority, request: RouteRequest) => Promise<RouteAnswer>

const routes = new Map<string, Route>([
  ['/enrol', enrol],
  ['/renew', renew],
])

async function enrol(
  authority: CertificateAuthority,
  { body }: RouteRequest,
): Promise<RouteAnswer> {
  const fields = readFields(body)
  const secret = base64urlDecode(String(fields?.token ?? ''))
  if (fields === undefined || secret === undefined) return refuse('body_malformed')
  const issued = await authority.tokens.redeem(secret, fields.request, evidenceIn(body))
  return issued.ok ? accept(issued.value) : refuse(issued.fault, issued)
}

async function renew(
  authority: CertificateAuthority,
  { body, message }: RouteRequest,
): Promise<RouteAnswer> {
  const socket = message.socket as TLSSocket
  const serialNumber =
    clientSerialNumber(authority, socket) ?? (await recoveredSerialNumber(authority, socket))
  if (serialNumber === undefined) return refuse('client_certificate')
  const fields = readFields(body)
  if (fields === undefined) return refuse('body_malformed')
  const request = decodeCertificateRequest(fields.request)
  if (!request.ok) return refuse(request.fault)
  const { publicKey, extensions } = request.value
  const agentBinding = extensions.get(myelinOids().agentBinding)?.value
  const grounds = {
    renews: authority.certificate(serialNumber)?.certificate ?? emptyBytes,
    proof: typeof fields.proof === 'string' ? base64urlDecode(fields.proof) : undefined,
  }
  const issued = await authority.renew(
    serialNumber,
    { publicKey, agentBinding, grounds },
    evidenceIn(body),
  )
  return issued.ok ? accept(issued.value) : refuse(issued.fault, issued)
}

async function credential(
  authority: CertificateAuthority,
  desk: CredentialDesk | undefined,
  { body, message }: RouteRequest,
): Promise<RouteAnswer> {
  if (desk === undefined) return refuse('credentials_off')
  const serialNumber = clientSerialNumber(authority, message.socket as TLSSocket)
  if (serialNumber === undefined) return refuse('client_certificate')
  const { day } = fieldsOf({ body })
  if (typeof day !== 'number') return refuse('body_malformed')
  const issued = await desk.issue(serialNumber, day)
  if (!issued.ok) return refuse(issued.fault)
  return { status: 201, headers: json, body: JSON.stringify(encodeCredential(issued.value)) }
}

/**
 * TLS has verified the possession of the key, and the chain unless it is hybrid. The register tells
 * whether this authority has signed this certificate.
 */
function clientSerialNumber(
  authority: CertificateAuthority,
  socket: TLSSocket,
): Uint8Array | undefined {
  const raw = socket.getPeerX509Certificate()?.raw
  const certificate = decodeCertificate(raw ?? emptyBytes)
  if (!certificate.ok) return undefined
  const { serialNumber, encoded } = certificate.value
  const entry = authority.certificate(serialNumber)
  if (entry === undefined || !equalBytes(entry.certificate, encoded)) return undefined
  const isTrusted = socket.authorized || isHybridPeer(encoded, 'client', trustOf(authority))
  return isTrusted ? serialNumber : undefined
}

/** TLS has verified the possession of the key even if it has found fault with the chain. */
async function recoveredSerialNumber(
  authority: CertificateAuthority,
  socket: TLSSocket,
): Promise<Uint8Array | undefined> {
  const shown = decodeCertificate(socket.getPeerCertificate().raw ?? emptyBytes)
  if (!shown.ok) return undefined
  await authority.recovery.adopt(shown.value)
  const entry = authority.certificate(shown.value.serialNumber)
  const isOwn = entry !== undefined && equalBytes(entry.certificate, shown.value.encoded)
  return isOwn && authority.recovery.covers(entry) ? entry.serialNumber : undefined
}

function trustOf({ issuers, parts: { clock } }: CertificateAuthority): HybridTrust {
  const trusted = issuers
    .all()
    .filter(
      ({ distrustedMs, certificate }) =>
        distrustedMs === undefined && clock.wallMs() < certificate.notAfterMs,
    )
  const { roots = [], others = [] } = Object.groupBy(trusted, ({ isRoot }) =>
    isRoot ? 'roots' : 'others',
  )
  const encoded = ({ certificate }: Issuer) => certificate.encoded
  return { clock, roots: roots.map(encoded), issuers: others.map(encoded) }
}

function answerRoot({ issuers }: CertificateAuthority, fingerprint: string): RouteAnswer {
  const root = issuers
    .all()
    .find(
      ({ isRoot, certificate }) => isRoot && certificateFingerprint(certificate) === fingerprint,
    )
  if (root === undefined) return { status: 404, body: 'this authority has no such root\n' }
  return {
    status: 200,
    headers: { 'content-type': 'application/pkix-cert' },
    body: root.certificate.encoded,
  }
}

function readFields(
  body: Uint8Array,
): { readonly token: unknown; readonly proof: unknown; readonly request: Uint8Array } | undefined {
  try {
    const parsed = parseBoundedJson(utf8Decode(body) ?? '')
    const fields = parsed.ok ? parsed.value : undefined
    if (typeof fields !== 'object' || fields === null) return undefined
    const { token, proof, request } = fields as Readonly<Record<string, unknown>>
    const blocks = decodePem('CERTIFICATE REQUEST', String(request), 1)
    const [encoded] = blocks.ok ? blocks.value : []
    return encoded && { token, proof, request: encoded }
  } catch {
    return undefined
  }
}

const json = { 'content-type': 'application/json' } as const

function accept({ chain }: IssuedCertificate): RouteAnswer {
  return { status: 201, headers: json, body: JSON.stringify({ chain: pemOf(chain) }) }
}

function evidenceIn(body: Uint8Array): unknown {
  return fieldsOf({ body }).attestation
}

function refuse(fault: EnrolmentRefusal, refusal: object = {}): RouteAnswer {
  const challenge = 'challenge' in refusal ? refusal.challenge : undefined
  return {
    status: statuses[fault] ?? 400,
    headers: json,
    body: JSON.stringify({ fault, challenge }),
  }
}
