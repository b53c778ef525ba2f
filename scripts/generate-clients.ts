// Derives the reference of methods, and the typed wrappers of Python, Go, Java and Rust, from the
// declarations of the methods. Fails if a committed file differs from that.
//
//   npm run clients             checks
//   npm run clients -- --write  renews the files

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { goFiles } from './clients/go.ts'
import { javaFiles } from './clients/java.ts'
import { loadServices } from './clients/model.ts'
import { pythonFiles } from './clients/python.ts'
import { referenceFiles } from './clients/reference.ts'
import { rustFiles } from './clients/rust.ts'

const root = resolve(import.meta.dirname, '..')
const services = await loadServices()

for (const filesOf of [referenceFiles, pythonFiles, goFiles, javaFiles, rustFiles])
  for (const [name, text] of filesOf(services)) {
    const path = join(root, name)
    if (existsSync(path) && readFileSync(path, 'utf8') === text) continue
    if (process.argv.includes('--write')) {
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, text)
    } else {
      console.error(`clients: ${name} is stale; run: npm run clients -- --write`)
      process.exitCode = 1
    }
  }
if (process.exitCode === undefined) console.log('clients: the generated files are up to date')
