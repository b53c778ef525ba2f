// Tells which optional packages this copy of Myelin can use.

import { optionalParts, type PartName, versionConflicts } from '@myelin/base/optional'
import { isBundled } from '../own-manifest.ts'

export const quicPackage = '@chainsafe/libp2p-quic'

export const partNames = Object.keys(optionalParts) as readonly PartName[]

/** Whether Myelin can load the package, in a version that works. */
export function isInstalled(name: string): boolean {
  if (isBundled(name)) return true
  try {
    import.meta.resolve(name)
  } catch {
    return false
  }
  const parts = partNames.filter((part) => name in optionalParts[part])
  return !parts.flatMap((part) => versionConflicts(part)).some((one) => one.name === name)
}
