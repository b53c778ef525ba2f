// Coverage rules out Node's compile cache, which also holds the sources without their types. Stripping them again would cost each
// of hundreds of test processes more than a second, so they share the results in a folder.

import { hash } from 'node:crypto'
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { registerHooks, stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'

export function shareStrippedSources(folder: string): void {
  registerHooks({
    load: (url, context, next) => {
      if (!/^file:.*\/src\/.*\.ts$/.test(url)) return next(url, context)
      const text = readFileSync(new URL(url), 'utf8')
      const path = join(folder, hash('sha256', text))
      if (!existsSync(path)) {
        writeFileSync(`${path}.${process.pid}`, stripTypeScriptTypes(text))
        renameSync(`${path}.${process.pid}`, path)
      }
      return { format: 'module', source: readFileSync(path), shortCircuit: true }
    },
  })
}
