// The current key, certificate and authorities for TLS, from the files in the settings. Renewed
// files are used from the next handshake on.

import { X509Certificate } from 'node:crypto'
import { describeError } from '@myelin/base'
import type { CoreConfiguration } from '@myelin/config'
import { NodeError } from '@myelin/feature'
import { decodeCertificate, decodePemChain, pemProblem } from '@myelin/identity/x509'
import type { TlsIdentity } from '@myelin/transport'
import type { AgentCertificates } from './agent-certificates.ts'
import { keyPairFault } from './key-pair.ts'
import { isStapled } from './must-staple.ts'
import { nameOf, type PemPaths, type PemTexts } from './pem-files.ts'

const [keyFile, certificateFile, caFile] = [
  'tls.keyFile',
  'tls.certificateFile',
  'tls.caFile',
] as const

export interface TlsFiles {
  /** Undefined if the settings name none. */
  readonly identity: (() => TlsIdentity) | undefined
  readonly authorities: (() => string) | undefined
}

/** Leaves out files whose content the program passes itself. */
export interface TlsFileChoice {
  readonly settings: CoreConfiguration['tls']
  readonly hasIdentity: boolean
  readonly hasAuthorities: boolean
}

/**
 * Follows the files until the certificates are closed. Throws `NODE_CONFIGURATION` if a file cannot
 * be read or is not valid.
 */
export function openTlsFiles(certificates: AgentCertificates, choice: TlsFileChoice): TlsFiles {
  const { settings, hasIdentity, hasAuthorities } = choice
  const paths = new Map<string, string>()
  const add = (name: string, path: string | undefined, isGiven: boolean) => {
    if (path !== undefined && !isGiven) paths.set(name, path)
  }
  add(keyFile, settings.keyFile, hasIdentity)
  add(certificateFile, settings.certificateFile, hasIdentity)
  add(caFile, settings.caFile, hasAuthorities)
  let identity: TlsIdentity | undefined
  let authorities: string | undefined
  const staple = certificates.staple(() => {
    if (identity !== undefined) identity = { ...identity, ocsp: staple.response }
  })
  const adopt = (texts: PemTexts) => {
    const [key, cert] = [texts.get(keyFile), texts.get(certificateFile)]
    // The object stays the same while nothing changes, because the transport creates a new context
    // for each new object.
    const isSame = identity?.key === key && identity?.cert === cert
    if (!isSame && key !== undefined && cert !== undefined) {
      identity = { key, cert }
      staple.of(promisedBy(cert))
    }
    authorities = texts.get(caFile)
  }
  adopt(certificates.follow({ paths, error, adopt, check: (texts) => check(texts, paths) }))
  return {
    identity: identity && (() => identity as TlsIdentity),
    authorities: authorities === undefined ? undefined : () => authorities as string,
  }
}

/** The chain, if clients refuse its certificate without an OCSP answer. Otherwise no responder is asked. */
function promisedBy(pem: string): readonly Uint8Array[] {
  const chain = decodePemChain(pem)
  const leaf = chain.ok ? decodeCertificate(chain.value[0] as Uint8Array) : chain
  return chain.ok && leaf.ok && isStapled(leaf.value) ? chain.value : []
}

function check(texts: PemTexts, paths: PemPaths): void {
  const named = (name: string) => {
    return { name: nameOf(name, paths), text: texts.get(name) ?? '', path: paths.get(name) }
  }
  const fault = texts.has(keyFile) && keyPairFault(named(certificateFile), named(keyFile))
  if (fault) throw error(fault)
  for (const name of [certificateFile, caFile]) {
    const text = texts.get(name)
    if (text !== undefined) requireCertificates(text, nameOf(name, paths), paths.get(name))
  }
}

/** Each block must be complete. Node skips what it cannot read, so half a file would count as a shorter one. */
function requireCertificates(text: string, name: string, path: string | undefined): void {
  const begins = text.match(/-----BEGIN CERTIFICATE-----/g)?.length ?? 0
  const blocks = text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? []
  if (begins === 0) throw error(`${name} ${pemProblem(text, { label: 'CERTIFICATE', path })}`)
  if (blocks.length < begins)
    throw error(`${name} ends in the middle of a certificate; copy all of it`)
  for (const [index, block] of blocks.entries()) {
    try {
      new X509Certificate(block)
    } catch (cause) {
      const reason = `certificate ${index + 1} of ${name} cannot be read (${describeError(cause)})`
      throw error(`${reason}; write it as PEM`, cause)
    }
  }
}

function error(message: string, cause?: unknown): NodeError {
  return new NodeError('NODE_CONFIGURATION', message, { kind: 'usage', cause })
}
