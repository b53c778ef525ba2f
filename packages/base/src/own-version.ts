// A bundled program has no manifest to read, so scripts/check-version.ts copies the version of the
// root package.json into this file.

/** The version of Myelin that this process runs. */
export function ownVersion(): string {
  return '0.5.0'
}
