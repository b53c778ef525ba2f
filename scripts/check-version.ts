// Fails unless each file that needs the version as a literal has that of the root package.json.
//
//   node scripts/check-version.ts            checks
//   node scripts/check-version.ts --write    updates the copies

import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'

/** A glob, and the text that precedes the version in those files. */
const copies: readonly (readonly [files: string, before: RegExp])[] = [
  ['packages/base/src/own-version.ts', /return '/],
  ['package-lock.json', /"name": "myelin",\s+"version": "/],
  ['sdks/python/pyproject.toml', /^version = "/],
  ['sdks/rust/Cargo.toml', /^version = "/],
  ['sdks/java/pom.xml', /^ {2}<version>/],
  ['plugins/*/.*-plugin/plugin.json', /"version": "/],
  ['deploy/{Dockerfile,**/*.yaml}', /\bmyelin:/],
  ['{README.md,{docs,spec,design}/**/*.md,{examples,sdks}/*/README.md}', /\bmyelin-/],
  ['README.md', /This is version /],
]
const number = /\d+\.\d+\.\d+/

process.chdir(resolve(import.meta.dirname, '..'))
const version: string = JSON.parse(readFileSync('package.json', 'utf8')).version
// In a file name, a suffix such as -rc.1 could not be told from the platform that follows it.
const faults: readonly string[] =
  number.exec(version)?.[0] === version
    ? copies.flatMap(([files, before]) => [...checkCopies(files, before)])
    : [`package.json has ${version}; use the form MAJOR.MINOR.PATCH`]
for (const fault of faults) console.error(`version: ${fault}`)
if (faults.length > 0) process.exit(1)
console.log(`version: all copies say ${version}`)

function* checkCopies(files: string, before: RegExp): Generator<string> {
  const pattern = new RegExp(`(?<=${before.source})${number.source}`, 'gm')
  let isFound = false
  for (const path of globSync(files)) {
    const text = readFileSync(path, 'utf8')
    const found: readonly string[] = text.match(pattern) ?? []
    isFound ||= found.length > 0
    const stale = found.find((one) => one !== version)
    if (stale === undefined) continue
    if (process.argv.includes('--write')) writeFileSync(path, text.replace(pattern, version))
    else yield `${path} has ${stale}, not ${version}; run node scripts/check-version.ts --write`
  }
  if (!isFound) yield `${files} has no version after ${before}; update scripts/check-version.ts`
}
