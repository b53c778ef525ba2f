// The options with which commands name Rekor and a time authority.

import { CliError, type OptionSpecs, readInputFile, usageError } from '@myelin/command'
import type { AnchorOptions } from '@myelin/node/audit'

export const anchorOptions = {
  rekor: { kind: 'text', value: 'URL', describes: 'Address of a Rekor v2 log (no default).' },
  'rekor-key': { kind: 'text', value: 'FILE', describes: 'Ed25519 public key of Rekor, in PEM.' },
  'timestamp-root': { kind: 'text', value: 'FILE', describes: 'Roots of time stamps, in PEM.' },
} as const satisfies OptionSpecs

export async function readAnchorOptions(
  options: Readonly<Record<keyof typeof anchorOptions, string | undefined>>,
): Promise<AnchorOptions> {
  const { rekor: url, 'rekor-key': keyFile, 'timestamp-root': rootFile } = options
  if (url === undefined) throw usageError('name the log of anchors with --rekor URL')
  const rekor = { url, key: keyFile === undefined ? undefined : await keyIn(keyFile) }
  if (rootFile === undefined) return { rekor }
  const { decodePemChain } = await import('@myelin/identity/x509')
  const roots = decodePemChain(Buffer.from(readInputFile(rootFile)).toString())
  if (roots.ok && roots.value.length > 0) return { rekor, timestampRoots: roots.value }
  throw new CliError('CLI_INPUT', `${rootFile} holds no certificate; name a file in PEM`)
}

async function keyIn(file: string): Promise<Uint8Array> {
  const { rekorKeyOf } = await import('@myelin/node/audit')
  const key = rekorKeyOf(Buffer.from(readInputFile(file)).toString())
  if (key !== undefined) return key
  throw new CliError('CLI_INPUT', `${file} holds no Ed25519 key; name that of Rekor, in PEM`)
}
