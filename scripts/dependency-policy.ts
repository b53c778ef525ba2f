// The policy for what we depend on (design/decisions/0002-dependencies.md), by the lock file.

import type { Lock } from '../apps/cli/src/sbom/bill-of-materials.ts'

/** Those that ask for no more than to be named. */
const licenses = new Set([
  '0BSD',
  'Apache-2.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  'BlueOak-1.0.0',
  'ISC',
  'MIT',
  'Unlicense',
])

/**
 * The native code of o1js names no licence in its manifests. They name the repository of o1js (Apache-2.0), and the code is the
 * crate kimchi-napi of o1-labs/proof-systems (MIT or Apache-2.0). Look again for another version.
 */
const licensedBySource = /^@o1js\/native(?:-(?:darwin|linux)-(?:arm64|x64))? 3\.1\.0$/

const nameOf = (path: string) => path.slice(path.lastIndexOf('node_modules/') + 13)

/** What breaks the policy, each with its package. `mayInstall` are those whose install script is wished. */
export function dependencyFaults(lock: Lock, mayInstall: readonly string[]): string[] {
  const faults: string[] = []
  for (const [path, one] of Object.entries(lock)) {
    if (!path.includes('node_modules/') || one.link) continue
    const what = `${nameOf(path)} ${one.version}`
    if (!isAllowed(one.license ?? (licensedBySource.test(what) ? 'Apache-2.0' : '')))
      faults.push(`${what} has the licence ${one.license ?? 'of nobody'}`)
    if (one.hasInstallScript && !mayInstall.includes(nameOf(path)))
      faults.push(`${what} runs a script when it is installed`)
    if (!one.integrity?.startsWith('sha512-')) faults.push(`${what} has no SHA-512`)
  }
  return faults
}

/** One of several is enough; all that belong together must do. */
function isAllowed(expression = ''): boolean {
  const choices = expression.replace(/[()]/g, '').split(' OR ')
  return choices.some((choice) => choice.split(' AND ').every((one) => licenses.has(one)))
}
