// Creates a bill of materials in SPDX 2.3 from npm's lock file: the project, its workspaces and all
// packages that they need at run time.

import { isLicenseExpression } from './license-expression.ts'

/** An entry of `packages` in package-lock.json, version 3. */
export interface LockedPackage {
  readonly name?: string
  readonly version?: string
  readonly license?: string
  readonly integrity?: string
  readonly link?: boolean
  /** True if only development needs the package. */
  readonly dev?: boolean
  readonly resolved?: string
  readonly hasInstallScript?: boolean
  readonly dependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
  readonly peerDependencies?: Readonly<Record<string, string>>
  /** Not a field of npm: the packages whose code is inside this one. */
  readonly contains?: readonly LockedPackage[] | undefined
}

/** In the package of Myelin: its `version`, and the `packages` that it contains. */
export const bundledFile = 'bundled.json'

export type Lock = Readonly<Record<string, LockedPackage>>

const isOwn = (path: string) => !path.includes('node_modules/')
/** The name is the last folder, with its scope. npm writes a name only if it differs. */
export const nameOf = (path: string): string => /(?:@[^/]+\/)?[^/]*$/.exec(path)?.[0] ?? ''

/** Where a package finds a dependency: in its own folder, or in a folder that contains it. */
function resolveFrom(lock: Lock, from: string, name: string): string | undefined {
  for (
    let place = from;
    ;
    place = place.slice(0, Math.max(0, place.lastIndexOf('/node_modules/')))
  ) {
    const path = place === '' ? `node_modules/${name}` : `${place}/node_modules/${name}`
    const found = lock[path]
    if (found !== undefined) return found.link ? found.resolved : path
    if (place === '') return undefined
  }
}

interface Edge {
  readonly from: string
  readonly to: string
}

/** Follows the dependencies from the project's own packages. Packages that only development needs are left out. */
function edgesOf(lock: Lock): Edge[] {
  const edges: Edge[] = []
  const waiting = Object.keys(lock).filter(isOwn)
  const seen = new Set(waiting)
  for (const from of waiting) {
    const { dependencies, optionalDependencies, peerDependencies } = lock[from] ?? {}
    const names = { ...dependencies, ...optionalDependencies, ...peerDependencies }
    for (const name of Object.keys(names)) {
      const to = resolveFrom(lock, from, name)
      if (to === undefined || lock[to]?.dev) continue
      edges.push({ from, to })
      if (!seen.has(to)) waiting.push(to)
      seen.add(to)
    }
  }
  return edges
}

export interface BillOptions {
  readonly created: Date
  /** Makes the name of the document unique. */
  readonly id: string
  /** The name of a project that has none. */
  readonly name: string
  /** The tool that created the document, such as `myelin-0.2.0`. */
  readonly tool: string
}

/** Creates the document that describes `''`, the root package, and all packages that it and its workspaces need. */
export function billOfMaterials(lock: Lock, { created, id, name, tool }: BillOptions): object {
  const edges = edgesOf(lock)
  const paths = [...new Set([...Object.keys(lock).filter(isOwn), ...edges.map(({ to }) => to)])]
  const idOf = (path: string) => `SPDXRef-${paths.indexOf(path)}`
  const relation = (from: string, relationshipType: string, to: string) => ({
    spdxElementId: from,
    relationshipType,
    relatedSpdxElement: to,
  })
  const root = `${lock['']?.name ?? name}-${lock['']?.version ?? '0'}`
  const licenses = new DeclaredLicenses()
  const contained = paths.flatMap((path) =>
    (lock[path]?.contains ?? []).map((one, at) => ({ path, one, id: `${idOf(path)}-${at}` })),
  )
  const entry = (SPDXID: string, one: LockedPackage, nameByPath?: string) => ({
    SPDXID,
    ...materialOf(one, nameByPath ?? '', nameByPath === undefined),
    licenseDeclared: licenses.declare(one.license),
  })
  return {
    spdxVersion: 'SPDX-2.3',
    dataLicense: 'CC0-1.0',
    SPDXID: 'SPDXRef-DOCUMENT',
    name: root,
    documentNamespace: `https://spdx.org/spdxdocs/${encodeURIComponent(root)}-${id}`,
    creationInfo: {
      created: created.toISOString().replace(/\.\d+/, ''),
      creators: [`Tool: ${tool}`],
    },
    packages: [
      ...paths.map((path) => entry(idOf(path), lock[path] ?? {}, nameOf(path) || name)),
      ...contained.map((inner) => entry(inner.id, inner.one)),
    ],
    relationships: [
      relation('SPDXRef-DOCUMENT', 'DESCRIBES', idOf('')),
      ...paths
        .filter((path) => isOwn(path) && path !== '')
        .map((path) => relation(idOf(''), 'CONTAINS', idOf(path))),
      ...edges.map(({ from, to }) => relation(idOf(from), 'DEPENDS_ON', idOf(to))),
      ...contained.map((inner) => relation(idOf(inner.path), 'CONTAINS', inner.id)),
    ],
    ...licenses.others,
  }
}

function materialOf(one: LockedPackage, nameByPath: string, isContained: boolean): object {
  const { name = nameByPath, version = '', integrity = '' } = one
  const checksums = integrity.split(' ').flatMap((digest) => {
    const [algorithm = '', value = ''] = digest.split(/-(.*)/)
    if (!/^sha(?:1|256|384|512)$/.test(algorithm)) return []
    const checksumValue = Buffer.from(value, 'base64').toString('hex')
    return [{ algorithm: algorithm.toUpperCase(), checksumValue }]
  })
  const locator = `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`
  return {
    name,
    versionInfo: version,
    downloadLocation: 'NOASSERTION',
    filesAnalyzed: false,
    licenseConcluded: 'NOASSERTION',
    copyrightText: 'NOASSERTION',
    ...(checksums.length > 0 && { checksums }),
    // Others without a digest are not from a registry.
    ...((checksums.length > 0 || isContained) && {
      externalRefs: [
        {
          referenceCategory: 'PACKAGE-MANAGER',
          referenceType: 'purl',
          referenceLocator: locator,
        },
      ],
    }),
  }
}

/**
 * A manifest can contain any text. Text that is not an SPDX expression gets a name in the document
 * (SPDX 2.3 §10.1).
 */
class DeclaredLicenses {
  readonly #others: string[] = []

  declare(text: unknown): string {
    if (typeof text !== 'string' || text.trim() === '') return 'NOASSERTION'
    if (isLicenseExpression(text)) return text
    if (!this.#others.includes(text)) this.#others.push(text)
    return `LicenseRef-${this.#others.indexOf(text) + 1}`
  }

  get others(): object {
    if (this.#others.length === 0) return {}
    return {
      hasExtractedLicensingInfos: this.#others.map((text, i) => ({
        licenseId: `LicenseRef-${i + 1}`,
        name: text,
        extractedText: `The manifest says: ${text}`,
      })),
    }
  }
}
