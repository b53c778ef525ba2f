// Checks that a private key belongs to a certificate, when both are read. Otherwise TLS would
// refuse every handshake and only say that it failed.

import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { describeError, shellWord } from '@myelin/base'
import { decodePemChain, pemProblem } from '@myelin/identity/x509'

/** PEM, with its source, such as `tls.keyFile (/etc/myelin/tls.key)`. */
export interface NamedPem {
  readonly name: string
  readonly text: string | Uint8Array
  /** The path, for commands that fix the file. */
  readonly path?: string | undefined
}

/** Returns what is wrong with the two files and how to fix it, or undefined if they belong together. */
export function keyPairFault(certificate: NamedPem, key: NamedPem): string | undefined {
  const [chain, secretText] = [textOf(certificate), textOf(key)]
  if (holdsKey(chain) && !holdsKey(secretText) && decodePemChain(secretText).ok)
    return `${certificate.name} holds the key, and ${key.name} the certificate; swap the two`
  let own: X509Certificate
  try {
    own = new X509Certificate(certificate.text)
  } catch {
    const { path } = certificate
    return `${certificate.name} ${pemProblem(chain, { label: 'CERTIFICATE', path })}`
  }
  let secret: KeyObject
  try {
    secret = createPrivateKey(secretText)
  } catch (cause) {
    return `${key.name} ${keyProblem(secretText, key.path, cause)}`
  }
  if (own.checkPrivateKey(secret)) return undefined
  const position = positionOf(secret, chain)
  return position === undefined
    ? `the key in ${key.name} does not belong to the certificate in ${certificate.name}; name two files that belong together`
    : `${certificate.name} has the certificate of the key in position ${position}; move it to the top, followed by its issuers`
}

function textOf({ text }: NamedPem): string {
  return typeof text === 'string' ? text : Buffer.from(text).toString()
}

function holdsKey(text: string): boolean {
  return /-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(text)
}

function keyProblem(text: string, path: string | undefined, cause: unknown): string {
  if (!holdsKey(text)) return pemProblem(text, { label: 'PRIVATE KEY', path })
  const isSealed = /-----BEGIN ENCRYPTED PRIVATE KEY-----|^Proc-Type: 4,ENCRYPTED/m.test(text)
  if (!isSealed)
    return `contains a private key that cannot be read (${describeError(cause)}); copy all of it`
  const [from, to] = [path ?? 'FILE', `${path ?? 'FILE'}.open`].map(shellWord)
  return `is protected by a passphrase, which cannot be entered at a restart; write a copy without one: openssl pkey -in ${from} -out ${to}`
}

/** The position of a key's certificate in a chain, from 1. */
function positionOf(key: KeyObject, chain: string): number | undefined {
  const certificates = decodePemChain(chain)
  if (!certificates.ok) return undefined
  const index = certificates.value.findIndex((one) => new X509Certificate(one).checkPrivateKey(key))
  return index < 0 ? undefined : index + 1
}
