// Looks at what we depend on: licences, install scripts and digests by the lock file, then known weaknesses by
// `npm audit`, which asks the registry and is passed over aloud where that does not answer. Writes a bill of materials too.
//
//   npm run lab -- dependencies [--sbom FILE]     the bill of materials goes to dist/sbom.spdx.json, or to FILE

import { spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseArgs } from 'node:util'
import { billOfMaterials, type Lock } from '../apps/cli/src/sbom/bill-of-materials.ts'
import { dependencyFaults } from './dependency-policy.ts'

const root = join(import.meta.dirname, '..')
const { values } = parseArgs({
  options: { sbom: { type: 'string', default: join(root, 'dist/sbom.spdx.json') } },
})
const read = (name: string) => JSON.parse(readFileSync(join(root, name), 'utf8'))
const { packages } = read('package-lock.json') as { readonly packages: Lock }
const faults = dependencyFaults(packages, Object.keys(read('package.json').allowScripts))

const words = ['audit', '--omit=dev', '--audit-level=high', '--json']
const audit = spawnSync('npm', words, { cwd: root, encoding: 'utf8', timeout: 60_000 })
const report = audit.stdout?.startsWith('{') ? JSON.parse(audit.stdout) : {}
if (report.vulnerabilities === undefined)
  console.log('dependencies: the registry tells nothing of known weaknesses; not looked at')
else if (audit.status !== 0) {
  const names = Object.keys(report.vulnerabilities).join(', ')
  faults.push(`npm audit knows weaknesses of ${names}; run it to see them`)
}

const names = { name: 'myelin', tool: 'myelin-dependencies' }
// Workspaces have no version of their own, and are released with that of the root.
const version: string = read('package.json').version
const versioned: Lock = Object.fromEntries(
  Object.entries(packages).map(([path, one]) => [path, { version, ...one }]),
)
const document = billOfMaterials(versioned, { created: new Date(), id: randomUUID(), ...names })
mkdirSync(dirname(values.sbom), { recursive: true })
writeFileSync(values.sbom, `${JSON.stringify(document, null, 2)}\n`)
for (const fault of faults) console.error(`dependencies: ${fault}`)
if (faults.length > 0) process.exit(1)
console.log(`dependencies: ${Object.keys(packages).length} packages keep the policy`)
