// Checks the files named in a configuration that decide what code an agent runs and which agents it
// trusts. They are accepted only if no user except this one and root can write them. The
// configuration file itself is checked where it is read.

import { isOwnHome, recordPath } from '@myelin/agent/requirements'
import type { Configuration, ConfigurationFault, Origin } from '@myelin/node'
import { foreignWriterOf } from '@myelin/transport'

/** The default home, which is found rather than named. */
const homeByDefault = '.myelin'

/** The settings that name such files. */
const fileSettings: Readonly<Record<string, (value: Configuration) => string | undefined>> = {
  'keys.modulePath': ({ keys }) => keys.modulePath,
  'keys.caFile': ({ keys }) => keys.caFile,
  'access.policyFile': ({ access }) => access.policyFile,
  'access.cedarFile': ({ access }) => access.cedarFile,
  'certificates.anchorsFile': ({ certificates }) => certificates.anchorsFile,
  'audit.rekorKeyFile': ({ audit }) => audit.rekorKeyFile,
  'audit.timestampRootFile': ({ audit }) => audit.timestampRootFile,
  'tls.caFile': ({ tls }) => tls.caFile,
  'mesh.keyFile': ({ mesh }) => mesh.keyFile,
  // A home that was named may belong to a service that root administers.
  home: ({ home }) => (home === undefined ? homeByDefault : undefined),
}

/** One fault for each file that others can write. Missing files are reported where they are read. */
export async function findForeignFiles(loaded: {
  readonly value: Configuration
  readonly origins: ReadonlyMap<string, Origin>
}): Promise<readonly ConfigurationFault[]> {
  const faults = Object.entries(fileSettings).map(async ([path, fileOf]) => {
    // Root also works on the home of a service, whose user owns the files that the home remembers.
    const isRemembered = loaded.origins.get(path)?.name === recordPath(loaded.value.home ?? '')
    if (isRemembered && !isOwnHome(loaded.value.home ?? '')) return []
    const file = fileOf(loaded.value)
    const writer = file && (await foreignWriterOf(file).catch(() => undefined))
    if (!writer) return []
    const problem = `${JSON.stringify(file)} ${writer.problem}`
    const expected = `a file that only you and root can write; check its content, then run: ${writer.mend}`
    const origin = loaded.origins.get(path) ?? { kind: 'default', name: '' }
    return [{ path, problem, expected, origin, ownerUid: writer.ownerUid }]
  })
  return (await Promise.all(faults)).flat()
}
