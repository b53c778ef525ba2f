// Writes the Python wheel for this system into release/, as `npm run release` does for all systems.
//
//   npx --no -- node --conditions=@myelin/source scripts/wheel.ts

import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { layProgram } from './release/program.ts'
import { ownTarget, workFolder } from './release/targets.ts'
import { makeWheel } from './release/wheel.ts'

const folder = resolve(import.meta.dirname, '../release')
const { name, bytes } = makeWheel(ownTarget(), await layProgram(join(workFolder, 'program')))
mkdirSync(folder, { recursive: true })
writeFileSync(join(folder, name), bytes)
console.log(`wheel: release/${name}, ${(bytes.length / 1e6).toFixed(1)} MB`)
