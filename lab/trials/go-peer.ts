// Builds the node of go-libp2p that tests talk to, once for each state of its source, into the user's cache.
//
//   npm run lab -- go-peer     builds it and runs its tests; without Go or its module proxy it says so, and fails nothing

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { goPeerPath, goPeerSource } from '@myelin/fixtures/transports/go-peer'

const path = goPeerPath()
if (!existsSync(path)) {
  console.log('go-peer: building go-libp2p; this takes some minutes')
  const options = { cwd: goPeerSource, stdio: 'inherit' } as const
  const { error, status } = spawnSync('go', ['build', '-o', path, '.'], options)
  if (error !== undefined) console.log('go-peer: Go is not installed; its tests are skipped')
  else if (status !== 0) console.log('go-peer: it cannot be built here; its tests are skipped')
}
if (existsSync(path)) console.log(`go-peer: ${path}`)
const tests = ['scripts/test.ts', 'integrations/libp2p/test/go-libp2p.e2e.test.ts']
const root = join(import.meta.dirname, '../..')
process.exitCode = spawnSync(process.execPath, tests, { cwd: root, stdio: 'inherit' }).status ?? 1
