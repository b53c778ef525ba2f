// Which package belongs in packages/, features/ or integrations/, and which folder may depend on which. Pure.

export interface LibraryPackage {
  readonly name: string
  readonly folder: string
  /** Whether it has the entry point `./feature`. */
  readonly declaresFeature: boolean
  readonly dependencies: readonly string[]
}

/** They put the others together, so they may depend on any folder. */
const composing = ['node', 'browser', 'api']
/** Optional parts that plug into no agent, and so declare no feature. */
const featureLibraries = ['lint', 'privacy', 'tables']
/** The authority checks evidence of hardware and issues anonymous credentials. */
const integrationsOfCore: Readonly<Record<string, readonly string[]>> = {
  authority: ['attestation', 'bbs'],
}

export function* placementFaults(packages: readonly LibraryPackage[]): Generator<string> {
  const folders = new Map(packages.map(({ name, folder }) => [name, folder]))
  for (const { name, folder, declaresFeature, dependencies } of packages) {
    const path = `${folder}/${name}`
    if (declaresFeature && folder !== 'features')
      yield `${path} has the entry point ./feature: move it to features/`
    if (!declaresFeature && folder === 'features' && !featureLibraries.includes(name))
      yield `${path} lacks the entry point ./feature`
    if (folder === 'features' || composing.includes(name)) continue
    const forbidden = folder === 'packages' ? ['features', 'integrations'] : ['features']
    for (const used of dependencies) {
      const other = folders.get(used) ?? ''
      if (forbidden.includes(other) && !integrationsOfCore[name]?.includes(used))
        yield `${path} must not depend on ${other}/${used}: declare an interface that node provides`
    }
  }
}
