// Which package belongs in packages/, integrations/, features/ or runtime/, and which folder may depend on which. Pure.

export interface LibraryPackage {
  readonly name: string
  readonly folder: string
  /** Whether it has the entry point `./feature`. */
  readonly declaresFeature: boolean
  readonly dependencies: readonly string[]
}

/** A package depends only on its own folder and on those before it. */
const folderOrder = ['packages', 'integrations', 'features', 'runtime', 'apps', 'lab']
/** Optional parts that declare no feature: they plug into no agent. */
const featureLibraries = ['privacy', 'tables']

export function* placementFaults(packages: readonly LibraryPackage[]): Generator<string> {
  const folders = new Map(packages.map(({ name, folder }) => [name, folder]))
  for (const { name, folder, declaresFeature, dependencies } of packages) {
    const path = `${folder}/${name}`
    if (declaresFeature && folder !== 'features')
      yield `${path} has the entry point ./feature: move it to features/`
    if (!declaresFeature && folder === 'features' && !featureLibraries.includes(name))
      yield `${path} lacks the entry point ./feature`
    for (const used of dependencies) {
      const other = folders.get(used) ?? ''
      if (folderOrder.indexOf(other) > folderOrder.indexOf(folder))
        yield `${path} must not depend on ${other}/${used}: declare an interface that runtime/ provides`
    }
  }
}
