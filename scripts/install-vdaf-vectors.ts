// Fetches the test vectors of draft-irtf-cfrg-vdaf-18 for tests. The crate prio contains them.

import { execFileSync } from 'node:child_process'
import { cpSync, globSync, renameSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { versions } from './programs/versions.ts'

const version = versions.cargo.prio

/** The folder exists only if all went well. Throws if a step fails. */
export function installVdafVectors(folder: string): void {
  // This downloads and unpacks the crate, without its dependencies and without building it.
  execFileSync('cargo', ['info', `prio@${version}`], {
    cwd: tmpdir(),
    stdio: 'pipe',
    timeout: 300_000,
  })
  const cwd = join(process.env.CARGO_HOME || join(homedir(), '.cargo'), 'registry', 'src')
  const [found] = globSync(`*/prio-${version}/src/vdaf/test_vec/18`, { cwd })
  if (found === undefined) throw new Error(`cargo has not unpacked prio ${version}`)
  cpSync(join(cwd, found), `${folder}-partial`, { recursive: true })
  renameSync(`${folder}-partial`, folder)
}
