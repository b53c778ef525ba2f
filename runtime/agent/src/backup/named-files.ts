// The files that settings name, and what a backup does with each.

import { statSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { settingAt } from '@myelin/config'
import { expandHome } from '@myelin/feature'
import type { Configuration } from '../configuration/config-settings.ts'

/** A `program` is installed on each machine. The agent itself creates what is `written`. */
type FileKind = 'saved' | 'secret' | 'program' | 'written'

export interface NamedFile {
  readonly setting: string
  readonly kind: FileKind
  readonly path: string
}

/** Every setting that is a path. */
export const fileKinds: Readonly<Record<string, FileKind>> = {
  'access.policyFile': 'saved',
  'access.cedarFile': 'saved',
  'audit.file': 'written',
  'audit.rekorKeyFile': 'saved',
  'audit.timestampRootFile': 'saved',
  'certificates.anchorsFile': 'saved',
  'certificates.chainFile': 'saved',
  'certificates.evidenceChainFile': 'saved',
  'certificates.evidenceCollateralFile': 'saved',
  'certificates.evidenceCommand': 'program',
  'certificates.keyFile': 'secret',
  home: 'written',
  'htx.templateFile': 'saved',
  'jobs.keyFile': 'secret',
  'keys.caFile': 'saved',
  'keys.modulePath': 'program',
  'keys.secretFile': 'secret',
  'log.file': 'written',
  'mailbox.file': 'written',
  // It is a secret, but nothing could issue it again.
  'mesh.keyFile': 'saved',
  'proxy.passwordFile': 'secret',
  'quic.opensslFile': 'program',
  'relay.enginePasswordFile': 'secret',
  'tls.caFile': 'saved',
  'tls.certificateFile': 'saved',
  'tls.keyFile': 'secret',
  'topics.keyFile': 'secret',
}

export function namedFiles(configuration: Configuration): NamedFile[] {
  return Object.entries(fileKinds).flatMap(([setting, kind]) => {
    const written = settingAt(configuration, setting)
    if (typeof written !== 'string' || written === '') return []
    // The system searches for a program or library without a folder in its name.
    if (kind === 'program' && basename(written) === written) return []
    return [{ setting, kind, path: resolve(expandHome(written)) }]
  })
}

/** The files that the agent would read, and that do not exist. */
export function missingFiles(configuration: Configuration): NamedFile[] {
  return namedFiles(configuration).filter(({ kind, path }) => kind !== 'written' && isMissing(path))
}

function isMissing(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) === undefined
  } catch {
    // The agent may run as a user who can look there.
    return false
  }
}
