// Fails when source files, or the folders of a package, import each other in a circle, types included: they can be read, moved
// and tested together only. What `import()` loads when it is used does not count.
//
//   node scripts/check-circles.ts            checks
//   node scripts/check-circles.ts FOLDER     lists the imports that make the cycles of one package

import { globSync, readFileSync } from 'node:fs'
import { join, posix, resolve } from 'node:path'
import { circlesOf } from './layers/circles.ts'
import { folderCirclesOf } from './layers/folders.ts'
import { importedBy } from './layers/imports.ts'

const root = resolve(import.meta.dirname, '..')
const chosen = process.argv[2]?.replace(/\/$/, '')

const files = new Map<string, readonly string[]>()
for (const found of globSync(
  `${chosen ?? '{packages,features,integrations,runtime,apps,lab}/*'}/src/**/*.ts`,
  { cwd: root },
)) {
  const path = found.replaceAll('\\', '/')
  const named = importedBy(readFileSync(join(root, path), 'utf8'))
  files.set(
    path,
    named.map((one) => posix.join(posix.dirname(path), one)),
  )
}

const faults = circlesOf(files).map((circle) => circle.join(', '))
if (files.size === 0) faults.push(`${chosen} has no sources; name a package, such as packages/wire`)
for (const { members, imports } of folderCirclesOf(files)) {
  const [folder = ''] = (members[0] ?? '').split('/src/')
  const short = (path: string) => path.slice(`${folder}/src/`.length)
  const circle = `in ${folder}: ${members.map(short).join(', ')}`
  if (chosen !== undefined)
    faults.push([circle, ...imports.map((pair) => pair.map(short).join(' → '))].join('\n  '))
  else faults.push(`${circle}; "node scripts/check-circles.ts ${folder}" lists the imports`)
}
for (const fault of faults) console.error(`circles: ${fault}`)
if (faults.length > 0) process.exit(1)
console.log(`circles: none among ${files.size} files, and none among their folders`)
