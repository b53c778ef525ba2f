// myelin sbom: lists the packages that an npm project consists of.

import { randomUUID } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { decodeTextFile, ownVersion, shellWord } from '@myelin/base'
import { CliError, defineCommand } from '@myelin/command'
import type { Lock } from '../sbom/bill-of-materials.ts'

/** File names in the order in which npm looks for them. */
const lockFiles = ['npm-shrinkwrap.json', 'package-lock.json']

export const sbom = defineCommand({
  name: 'sbom',
  summary: 'Print the software bill of materials of an npm project, in SPDX 2.3.',
  details: [
    'Lists the project, its workspaces and all packages that it needs at run time, with versions, declared licences and digests. The data comes from the lock file, without network access. The packages whose code is inside Myelin are added. Packages that are only needed for development are left out.',
  ],
  operands: {
    folder: { optional: true, describes: 'Folder of the project (default: the current folder).' },
  },
  examples: ['myelin sbom > sbom.spdx.json', 'myelin sbom ../agents'],
  run: async ({ operands: { folder = '.' }, output }) => {
    const { billOfMaterials } = await import('../sbom/bill-of-materials.ts')
    const { withBundled } = await import('../sbom/bundled.ts')
    const lock = withBundled(await readLock(folder), folder, (text) => output.note(text))
    const document = billOfMaterials(lock, {
      created: new Date(),
      id: randomUUID(),
      name: basename(resolve(folder)),
      tool: `myelin-${ownVersion()}`,
    })
    output.result(document, () => [JSON.stringify(document, null, 2)])
    return 0
  },
})

async function readLock(folder: string): Promise<Lock> {
  const mend = `run: npm install --package-lock-only --prefix ${shellWord(folder)}`
  for (const path of lockFiles.map((name) => join(folder, name))) {
    const bytes = await readFile(path).catch(() => undefined)
    if (bytes === undefined) continue
    const lock = packagesOf(decodeTextFile(bytes) ?? '')
    if (lock !== undefined) return lock
    throw new CliError('CLI_INPUT', `${path} is not a lock file of npm 7 or later; ${mend}`)
  }
  throw new CliError('CLI_INPUT', `there is no package-lock.json in ${resolve(folder)}; ${mend}`)
}

function packagesOf(text: string): Lock | undefined {
  try {
    const packages: unknown = JSON.parse(text).packages
    const isLock =
      typeof packages === 'object' &&
      packages !== null &&
      Object.values(packages).every((one) => typeof one === 'object' && one !== null)
    return isLock ? (packages as Lock) : undefined
  } catch {
    return undefined
  }
}
