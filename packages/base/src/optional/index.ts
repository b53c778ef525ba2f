// The optional parts of Myelin, and their loader. A plain agent loads none of it.

export { importOptional, withNamedExports } from './loader.ts'
export { optionalParts, type PartName } from './parts.ts'
export { installedVersion, packagesOf, versionConflicts } from './versions.ts'
