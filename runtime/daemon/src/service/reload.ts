// Settings that change while the daemon runs. Those that can take effect at once do so, and the
// others are listed, so that it is clear that they have not. Sessions stay open, except for peers
// that the new rules exclude. Renewed key and certificate files with unchanged names are applied as
// well.

import { renewedFiles } from '@myelin/admission'
import type { Configuration } from '@myelin/agent'
import { declaredSettings, featureList } from '@myelin/agent'
import { settingAt } from '@myelin/config'
import type { AnyFeature } from '@myelin/feature'
import type { ReloadOutcome } from '../control/control-results.ts'

/** Single settings, and groups in which all settings are meant except those listed below. */
const live = new Set(['access.allow', 'access.deny', 'log.level', 'peers', 'rates', 'response'])
const fixed = new Set(['response.isWatching'])

/**
 * Applies renewed key and certificate files, and compares the settings. Throws `NODE_CONFIGURATION`
 * or `NODE_CERTIFICATE` if such a file is not valid, and changes nothing in that case.
 */
export function compareSettings(
  before: Configuration,
  after: Configuration,
  features?: readonly AnyFeature[],
): ReloadOutcome {
  const paths = [...declaredSettings(featureList(features)).leaves.keys()]
  const different = paths.filter((path) => textOf(before, path) !== textOf(after, path))
  const isLive = (path: string) =>
    !fixed.has(path) && (live.has(path) || live.has(path.slice(0, path.lastIndexOf('.'))))
  return {
    changed: [...different.filter(isLive), ...renewedFiles(pemPathsOf(after))],
    waiting: different.filter((path) => !isLive(path)),
  }
}

/** The settings that name a PEM file. */
function pemPathsOf({ tls, certificates }: Configuration): ReadonlyMap<string, string> {
  const paths = Object.entries({
    'tls.keyFile': tls.keyFile,
    'tls.certificateFile': tls.certificateFile,
    'tls.caFile': tls.caFile,
    'certificates.anchorsFile': certificates.anchorsFile,
    'certificates.chainFile': certificates.chainFile,
    'certificates.keyFile': certificates.keyFile,
  })
  return new Map(paths.flatMap(([name, path]) => (path === undefined ? [] : [[name, path]])))
}

function textOf(configuration: Configuration, path: string): string | undefined {
  return JSON.stringify(settingAt(configuration, path))
}
