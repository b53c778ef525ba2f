// The agent's side of enrolment: it gets a certificate with a join token, and renews one with the
// previous one. The answer is checked before it is used: it has to be a chain to the known root,
// for the requested key.

import { checkServerIdentity, type TLSSocket } from 'node:tls'
import type { Attester } from '@myelin/attestation'
import { base64urlEncode, type Clock, equalBytes, hexEncode, utf8Decode } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { decodeSpki, sha256 } from '@myelin/crypto'
import { agentIdOf, type MemoryKey, type SigningKey } from '@myelin/identity'
import {
  type AgentBindingSigner,
  type Certificate,
  CertificateVerifier,
  chainForTls,
  decodePem,
  decodePemChain,
  encodeAgentBinding,
  encodeCertificateRequest,
  encodeName,
  encodePem,
  extension,
  hasHybridKey,
  myelinOids,
} from '@myelin/identity/x509'
import type { HttpRules } from '@myelin/transport/http'
import { askWithEvidence } from '../attested/evidence-client.ts'
import { evidenceFaults } from '../attested/evidence-faults.ts'
import { AuthorityError } from '../errors.ts'
import { askHttp, fieldsOf, type HttpAnswer, type HttpRequestOptions } from '../http-client.ts'
import { isHybridPeer, pathOf } from '../hybrid-peers.ts'
import { decodeEnrolmentToken } from '../issuing/enrolment-token.ts'
import { pemOf } from '../issuing/issuer-table.ts'
import { bodyBytesMax, issuersMax } from '../limits.ts'
import { renewalStatement } from '../renewal-proof.ts'
import { inTurn } from './in-turn.ts'

const recover = 'run "myelin ca recover" at the authority, or enrol with a new token'
const lapseFaults = {
  client_certificate: `if the certificate has expired, ${recover}`,
  certificate_expired: recover,
  issuer_distrusted: recover,
}

/** An enrolled agent's certificate. */
export interface Enrolled {
  /** The certificate and those above it without the root, in DER. */
  readonly chain: readonly Uint8Array[]
  readonly certificate: Certificate
  /** The roots of the authority, in DER. */
  readonly roots: readonly Uint8Array[]
  /** The HTTPS address of the authority, for renewal. */
  readonly url: string
}

/** Options of `enrol`. */
export interface EnrolOptions {
  /** The text of the join token, which is a secret. */
  readonly token: string
  readonly key: SigningKey
  /** The agent that will own the certificate, if the key is not the agent's own. */
  readonly agent?: AgentBindingSigner | undefined
  /** The distrusted keys of an earlier enrolment. A server whose chain has one gets no token. */
  readonly distrusted?: readonly string[] | undefined
  readonly clock: Pick<Clock, 'wallMs'>
  readonly signal?: AbortSignal | undefined
  /** Gives evidence of trusted hardware, if the authority demands it. */
  readonly attester?: Attester | undefined
  /** The proxy and the TLS rules for its requests. */
  readonly http?: HttpRules | undefined
}

const enrolRules: OptionRules<EnrolOptions> = {
  token: is.text,
  key: is.object,
  agent: is.object,
  distrusted: is.list,
  clock: is.object,
  signal: is.signal,
  attester: is.callback,
  http: is.object,
}

/**
 * Gets the first certificate. Throws `AUTHORITY_REMOTE` if the token is malformed, the authority is
 * another one, or it refuses the request.
 */
export async function enrol(options: EnrolOptions): Promise<Enrolled> {
  checkOptions('enrol', options, enrolRules)
  const { token, key, agent, clock, signal, distrusted } = options
  const decoded = decodeEnrolmentToken(token.trim())
  if (!decoded.ok)
    throw remote(`the text is not a join token (${decoded.fault}); copy it completely`)
  const { url, root: fingerprint, secret, expiresMs } = decoded.value
  if (clock.wallMs() >= expiresMs) throw remote('the join token has expired; ask for a new one')
  const root = await fetchRoot(url, fingerprint, options)
  const request = await requestFor(key, agent)
  const fields = { token: base64urlEncode(secret), request }
  const expected = { key, clock, url, roots: [root], distrusted }
  const answer = await inTurn(() => ask('/enrol', { ...options, fields }, expected), signal)
  return accept(answer, expected)
}

/** Options of `renewEnrolled`. */
export interface RenewOptions {
  readonly current: Enrolled
  /** The key of the present certificate, which authenticates the agent. */
  readonly currentKey: MemoryKey
  /** The distrusted keys of the trust bundle. A server whose chain has one is refused. */
  readonly distrusted?: readonly string[] | undefined
  readonly key: SigningKey
  readonly agent?: AgentBindingSigner | undefined
  readonly clock: Pick<Clock, 'wallMs'>
  readonly signal?: AbortSignal | undefined
  /** Gives evidence of trusted hardware, if the authority demands it. */
  readonly attester?: Attester | undefined
  /** The proxy and the TLS rules for its requests. */
  readonly http?: HttpRules | undefined
}

/**
 * Gets the next certificate, for a new key. The present one stays valid until it expires. Throws
 * `AUTHORITY_REMOTE`.
 */
export async function renewEnrolled(options: RenewOptions): Promise<Enrolled> {
  const { current, currentKey, key, agent, clock, distrusted } = options
  const statement = renewalStatement(current.certificate.encoded, key.publicKey)
  const proof = base64urlEncode(await currentKey.sign(statement))
  const fields = { request: await requestFor(key, agent), proof }
  const tls = tlsOf(current, currentKey)
  const expected = { key, clock, url: current.url, roots: current.roots, distrusted }
  return accept(await ask('/renew', { ...options, fields, tls }, expected), expected)
}

/** Posts to the authority over TLS with the present certificate. Throws `AUTHORITY_REMOTE`. */
export function postAsHolder(
  path: string,
  held: Enrolled & { readonly key: MemoryKey },
  {
    clock,
    distrusted,
    ...options
  }: Pick<HttpRequestOptions, 'body' | 'signal' | 'http'> & Pick<Expected, 'clock' | 'distrusted'>,
): Promise<HttpAnswer> {
  return post(path, { ...options, tls: tlsOf(held, held.key) }, { ...held, clock, distrusted })
}

function tlsOf({ chain }: Enrolled, key: MemoryKey) {
  return { cert: pemOf(chainForTls(chain)), key: key.exportPem() }
}

/**
 * Fetches the root that the token names. TLS cannot prove the authority's identity yet, so nothing
 * is sent, and the answer is only accepted if its fingerprint is right.
 */
async function fetchRoot(
  url: string,
  fingerprint: Uint8Array,
  { signal, http }: Pick<HttpRequestOptions, 'signal' | 'http'>,
): Promise<Uint8Array> {
  const path = `${url}/roots/${hexEncode(fingerprint)}`
  const fetch = () => askHttp(path, { tls: { rejectUnauthorized: false }, signal, http })
  const { status, body } = await inTurn(fetch, signal)
  if (status === 200 && equalBytes(sha256(body), fingerprint)) return body
  const mend = 'the connection may be intercepted, or the token belongs to another authority'
  throw remote(`${new URL(url).host} does not know the root of the token; ${mend}`)
}

/**
 * Names and rights come from the token or the previous certificate, so the request contains none.
 */
async function requestFor(key: SigningKey, agent: AgentBindingSigner | undefined): Promise<string> {
  const { agentBinding: oid } = myelinOids()
  const binding = agent && extension.of(oid, await encodeAgentBinding(agent, key.publicKey))
  const extensions = binding === undefined ? [] : [binding]
  return encodePem(
    'CERTIFICATE REQUEST',
    await encodeCertificateRequest({ subject: encodeName({}), extensions }, key),
  )
}

type Asked = Pick<EnrolOptions, 'agent' | 'attester' | 'signal' | 'http'> &
  Pick<HttpRequestOptions, 'tls'> & { readonly fields: object }

/** Posts a request, and again with evidence if the authority demands it. */
function ask(path: string, asked: Asked, expected: Expected): Promise<HttpAnswer> {
  const { tls = {}, signal, attester, http } = asked
  const send = (attestation?: object) => {
    const body = JSON.stringify({ ...asked.fields, attestation })
    if (body.length > bodyBytesMax)
      throw remote('the evidence is too large (evidence_too_large); send fewer certificates')
    return post(path, { body, tls, signal, http }, expected)
  }
  const { publicKey } = expected.key
  const agentKey = asked.agent?.publicKey ?? decodeSpki('ed25519', publicKey)
  return askWithEvidence(send, {
    attester,
    signal,
    publicKey,
    agent: agentKey && agentIdOf(agentKey),
  })
}

function post(path: string, options: HttpRequestOptions, expected: Expected): Promise<HttpAnswer> {
  const readable = expected.roots.filter((root) => !hasHybridKey(root))
  return askHttp(`${expected.url}${path}`, {
    ...options,
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    tls: { ...options.tls, ca: pemOf(readable), rejectUnauthorized: false },
    // Without a root of ours, Node.js has used the public ones, which count for nothing here.
    isTrusted: async (socket) =>
      (readable.length > 0 && socket.authorized && avoidsDistrusted(socket, expected)) ||
      (await isHybridServer(socket, expected, options)),
  })
}

/** The server chooses what it shows, so this takes a verified path, and no mere look at the keys. */
function avoidsDistrusted(socket: TLSSocket, expected: Expected): boolean {
  if (!expected.distrusted?.length) return true
  const leaf = socket.getPeerCertificate(true)
  const shown = new Set<Uint8Array>()
  // A root is its own issuer.
  for (let one = leaf.issuerCertificate; one && !shown.has(one.raw); one = one.issuerCertificate)
    shown.add(one.raw)
  return pathOf(leaf.raw, 'server', { ...expected, issuers: [...shown] }).length > 0
}

/** The list of issuers may come from anybody: only a chain to a known root makes one count. */
async function isHybridServer(
  socket: TLSSocket,
  { url, clock, roots, distrusted }: Expected,
  { signal, http }: HttpRequestOptions,
): Promise<boolean> {
  const certificate = socket.getPeerCertificate()
  const host = new URL(url).hostname.replace(/^\[|\]$/g, '')
  if (checkServerIdentity(host, certificate) !== undefined) return false
  const { body } = await askHttp(`${url}/issuers`, {
    tls: { rejectUnauthorized: false },
    signal,
    http,
  })
  const listed = decodePem('CERTIFICATE', utf8Decode(body) ?? '', issuersMax)
  const issuers = listed.ok ? listed.value : []
  return isHybridPeer(certificate.raw, 'server', { clock, roots, issuers, distrusted })
}

interface Expected {
  readonly distrusted?: readonly string[] | undefined
  readonly key: SigningKey
  readonly clock: Pick<Clock, 'wallMs'>
  readonly url: string
  readonly roots: readonly Uint8Array[]
}

function accept(answer: HttpAnswer, { key, clock, url, roots }: Expected): Enrolled {
  const { chain: text, fault } = fieldsOf(answer)
  if (answer.status !== 201) {
    const reason = typeof fault === 'string' && /^[a-z_]{1,64}$/.test(fault) ? fault : answer.status
    const mend = new Map(Object.entries({ ...evidenceFaults, ...lapseFaults })).get(String(reason))
    const message = `the authority refused the request (${reason})${mend ? `: ${mend}` : ''}`
    throw remote(message, typeof reason === 'string' ? reason : undefined)
  }
  const chain = decodePemChain(String(text))
  if (!chain.ok) throw remote('the answer of the authority contains no certificate')
  const verifier = new CertificateVerifier({ clock, anchors: roots, policy: { profile: 'plain' } })
  const verified = verifier.verify(chain.value, { purpose: 'any' })
  if (!verified.ok) throw remote(`the new certificate is not valid (${verified.fault})`)
  const { leaf: certificate } = verified.value
  if (!equalBytes(certificate.publicKey, key.publicKey))
    throw remote('the new certificate is for another key')
  return { chain: chain.value, certificate, roots, url }
}

function remote(message: string, reason?: string): AuthorityError {
  return new AuthorityError('AUTHORITY_REMOTE', message, { kind: 'protocol', reason })
}
