// Checks whether this Node.js can run Myelin. This file has no imports.

const majorMin = 26
const wanted = `Node.js ${majorMin} or newer (nodejs.org)`

/** Returns one line that says what is wrong and what to install, or undefined if the version is supported. */
export function nodeVersionFault(version: string): string | undefined {
  if (Number.parseInt(version, 10) >= majorMin) return undefined
  return `Node.js ${version} is too old; install ${wanted}`
}

/** The same for `process.versions`. Bun and Deno report a version of Node.js too, but lack modules that Myelin needs. */
export function runtimeFault(
  versions: Readonly<Record<string, string | undefined>>,
): string | undefined {
  const other = ['Bun', 'Deno'].find((name) => versions[name.toLowerCase()] !== undefined)
  if (other === undefined) return nodeVersionFault(versions.node ?? '')
  return `${other} cannot run Myelin; use ${wanted}`
}
