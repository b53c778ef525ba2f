// Writes what a release consists of into release/, with SHA-256 sums that `sha256sum --check SHA256SUMS` reads: the tarball of
// `npm run package`, an executable for each system, wheels for Python, a bill of materials (SPDX 2.3), and the notes of this
// version from CHANGELOG.md.
//
//   npm run release

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { tarGzip, zip } from './release/archive.ts'
import { makeExecutable } from './release/executable.ts'
import { filesOf, layProgram } from './release/program.ts'
import { targets, workFolder } from './release/targets.ts'
import { makeWheel } from './release/wheel.ts'

process.chdir(resolve(import.meta.dirname, '..'))
const folder = 'release'

rmSync(folder, { recursive: true, force: true })
mkdirSync(folder)
runScript('package', '--pack-destination', folder)
const program = await layProgram(join(workFolder, 'program'))
const { version } = program
for (const target of targets) {
  const made = join(workFolder, target.name)
  makeExecutable(target, program, made)
  const name = `myelin-${version}-${target.name}`
  const files = filesOf(made).map(({ path, from }) => {
    const isProgram = path === 'myelin'
    return { path: `${name}/${path}`, content: { from }, isProgram }
  })
  const isWindows = target.name.startsWith('windows')
  const archive = isWindows ? zip(files) : await tarGzip(files)
  writeFileSync(join(folder, `${name}.${isWindows ? 'zip' : 'tar.gz'}`), archive)
  if (target.wheel === undefined) continue
  const wheel = makeWheel(target, program)
  writeFileSync(join(folder, wheel.name), wheel.bytes)
}
runScript('lab', 'dependencies', '--sbom', join(folder, `myelin-${version}.spdx.json`))
writeFileSync(join(folder, 'NOTES.md'), notesOf(readFileSync('CHANGELOG.md', 'utf8')))
const files = readdirSync(folder).sort()
const sums = files.map((name) => `${sumOf(join(folder, name))}  ${name}\n`)
writeFileSync(join(folder, 'SHA256SUMS'), sums.join(''))
console.log(`release: ${folder}/ has ${files.join(', ')} and SHA256SUMS`)

function runScript(name: string, ...words: string[]): void {
  const isWindows = process.platform === 'win32'
  execFileSync('npm', ['run', '-s', name, '--', ...words], { stdio: 'inherit', shell: isWindows })
}

/** The section of this version, or of what is unreleased where it has none yet, without its heading. */
function notesOf(changelog: string): string {
  const sections = changelog.split(/^## /m)
  const section =
    sections.find((one) => one.startsWith(`[${version}]`)) ??
    sections.find((one) => one.startsWith('[Unreleased]'))
  assert(section !== undefined, `CHANGELOG.md has no section [${version}] or [Unreleased]`)
  return `${section.slice(section.indexOf('\n')).trim()}\n`
}

function sumOf(path: string): string {
  return createHash('sha256').update(readFileSync(path)).digest('hex')
}
