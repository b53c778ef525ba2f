// Certificates and keys as PEM, from the files in the settings or from the program.

import type { CoreConfiguration } from '@myelin/config'
import { NodeError } from '@myelin/feature'
import { decodePemChain, pemProblem } from '@myelin/identity/x509'
import { keyPairFault } from './key-pair.ts'
import { nameOf, type PemPaths, type PemTexts } from './pem-files.ts'

/** PEM, for programs that do not keep it in files. */
export interface CertificateMaterial {
  /** The agent's own certificate, followed by its issuers. */
  readonly chain?: string | undefined
  /** The key of the certificate, for TLS. Sessions do not need it. */
  readonly key?: string | undefined
  /** The trusted authorities. */
  readonly anchors?: string | undefined
}

const parts = ['anchors', 'chain', 'key'] as const

type MaterialName = (typeof parts)[number]

/** The files for what the program does not pass itself. */
export function materialPaths(
  material: CertificateMaterial,
  settings: CoreConfiguration['certificates'],
): PemPaths {
  const paths = new Map<string, string>()
  for (const name of parts) {
    const path = settings[`${name}File`]
    if (material[name] === undefined && path !== undefined) paths.set(settingOf(name), path)
  }
  return paths
}

/** Combines what the program passes with the files for the rest. */
export function materialOf(material: CertificateMaterial, texts: PemTexts): CertificateMaterial {
  const [anchors, chain, key] = parts.map((name) => material[name] ?? texts.get(settingOf(name)))
  return { anchors, chain, key }
}

/** Throws `NODE_CERTIFICATE` if a part cannot be read, or if the key does not belong to the certificate. */
export function checkMaterial(material: CertificateMaterial, paths: PemPaths): void {
  const { anchors, chain, key } = material
  const nameIn = (name: MaterialName) => {
    const setting = settingOf(name)
    return paths.has(setting) ? nameOf(setting, paths) : `certificates.${name}`
  }
  if (anchors !== undefined)
    certificatesIn(anchors, nameIn('anchors'), paths.get(settingOf('anchors')))
  if (chain === undefined) return
  certificatesIn(chain, nameIn('chain'), paths.get(settingOf('chain')))
  if (key === undefined) return
  const fault = keyPairFault(
    { name: nameIn('chain'), text: chain, path: paths.get(settingOf('chain')) },
    { name: nameIn('key'), text: key, path: paths.get(settingOf('key')) },
  )
  if (fault !== undefined) throw certificateError(fault)
}

/** Returns the DER of each certificate. Throws `NODE_CERTIFICATE`. */
export function certificatesIn(pem: string, what: string, path?: string): Uint8Array[] {
  const decoded = decodePemChain(pem)
  if (decoded.ok) return decoded.value
  const problem = pemProblem(pem, { label: 'CERTIFICATE', path })
  throw certificateError(`${what} ${problem}`)
}

export function certificateError(message: string, cause?: unknown): NodeError {
  return new NodeError('NODE_CERTIFICATE', message, { kind: 'usage', cause })
}

function settingOf(name: MaterialName): string {
  return `certificates.${name}File`
}
