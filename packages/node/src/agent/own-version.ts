// The release of Myelin that this process runs.

/** A bundled program has no manifest to read it from. A test compares the two. */
export function ownVersion(): string {
  return '0.2.0'
}
