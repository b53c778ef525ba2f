// A CA for the cells, which their processes trust, and certificates of servers that it signs.

import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Cell } from './cell.ts'

const newKey = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes']

export interface Certificate {
  /** The paths of PEM files. */
  readonly caFile: string
  readonly certificateFile: string
  readonly keyFile: string
  /** Writes a new key and certificate over the files. */
  renew(): void
  /** Of what the files hold now, as `getPeerCertificate` gives it. */
  fingerprint(): string
}

/** Returns the file of its certificate. */
export function makeAuthority(folder: string): string {
  const files = ['-keyout', join(folder, 'ca.key'), '-out', join(folder, 'ca.pem')]
  openssl(...newKey, '-subj', '/CN=Test CA', ...files)
  return join(folder, 'ca.pem')
}

/** For 127.0.0.1 and localhost. */
export function certificateOf({ folder }: Cell): Certificate {
  const caFile = join(dirname(folder), 'ca.pem')
  const [certificateFile, keyFile] = [join(folder, 'server.pem'), join(folder, 'server.key')]
  const renew = () =>
    openssl(
      ...[...newKey, '-subj', '/CN=server', '-keyout', keyFile, '-out', certificateFile],
      ...['-CA', caFile, '-CAkey', join(dirname(folder), 'ca.key')],
      ...['-addext', 'subjectAltName=IP:127.0.0.1,DNS:localhost'],
      ...['-addext', 'basicConstraints=critical,CA:FALSE'],
    )
  renew()
  const fingerprint = () => new X509Certificate(readFileSync(certificateFile)).fingerprint256
  return { caFile, certificateFile, keyFile, renew, fingerprint }
}

function openssl(...words: string[]): void {
  execFileSync('openssl', words, { stdio: 'pipe' })
}
