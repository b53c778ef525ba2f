// Explains to people why a text is not the requested PEM: what it contains instead, and which
// command helps. Programs should use the faults of `decodePem`.

import { shellWord } from '@myelin/base'
import { chainCertificatesMax } from '../limits.ts'
import { labelOf, type PemLabel } from './pem.ts'

/** The meaning of a label, and the OpenSSL command that reads it. */
const kinds: Readonly<Record<string, readonly [noun: string, command: string]>> = {
  CERTIFICATE: ['certificate', 'x509'],
  'CERTIFICATE REQUEST': ['certificate request', 'req'],
  'PRIVATE KEY': ['private key', 'pkey'],
  'PUBLIC KEY': ['public key', 'pkey -pubin'],
  'X509 CRL': ['revocation list', 'crl'],
  PKCS7: ['PKCS #7 bundle', 'pkcs7 -print_certs'],
}

/** What was expected. */
export interface PemQuestion {
  readonly label: PemLabel
  /** Where the text comes from, for use in a command. */
  readonly path?: string | undefined
  /** The maximum number of blocks. */
  readonly blocksMax?: number
}

/**
 * Returns text that follows the name of a file, such as `contains a private key, not a certificate;
 * …`.
 */
export function pemProblem(text: string, question: PemQuestion): string {
  const { label, path = 'FILE', blocksMax = chainCertificatesMax } = question
  const [noun, command] = kinds[label] ?? [label, 'x509']
  const labels = [...text.matchAll(/-----BEGIN ([^-\n]+)-----/g)].map(([, name = '']) =>
    labelOf(name),
  )
  const found = labels.filter((one) => one === label).length
  if (found > blocksMax) {
    const hint = blocksMax === 1 ? 'put each into its own file' : `at most ${blocksMax} are allowed`
    return `contains ${found} ${noun}s; ${hint}`
  }
  if (found > 0) return `contains a damaged ${noun}; copy it completely`
  const [other] = labels
  if (other !== undefined) {
    const [otherNoun] = kinds[other.replace(/^(?:ENCRYPTED|RSA|EC) (?=PRIVATE)/, '')] ?? [other]
    return `contains a ${otherNoun}, not a ${noun}; name the file with the ${noun}`
  }
  // DER begins with an ASN.1 sequence. When it is read as text, its length becomes some other
  // character.
  if (/^0[\u0080-\uffff]/.test(text)) {
    const file = shellWord(path)
    return `is DER, not PEM; convert it with: openssl ${command} -inform der -in ${file} -out ${shellWord(`${path}.pem`)}`
  }
  return `contains no ${noun}; use PEM, which begins with -----BEGIN ${label}-----`
}
