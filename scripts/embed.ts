// Builds libmyelin_embed.a, which has an agent and the engine that runs it (sdks/c/README.md).
//
//   npm run embed                      into sdks/c/build; `make` takes CC and AR from the environment
//   npm run embed -- --sources         only the sources, for the build system of an app
//   npm run embed -- --web             only the modules for pages, with groups and vaults, into sdks/c/build/web
//   npm run embed -- --into FOLDER     into another folder
//   npm run embed -- --engine FOLDER   keeps QuickJS there, so that several builds compile it once
//   npm run embed -- --archive FILE    takes QuickJS from this file, and needs no cargo

import { execFileSync } from 'node:child_process'
import { join, relative, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { layWebModules } from './bundle-browser.ts'
import { layAgentScript } from './embed/agent-script.ts'
import { layQuickJs } from './embed/quickjs.ts'

const sdk = resolve(import.meta.dirname, '../sdks/c')
const [flag, path] = [{ type: 'boolean' }, { type: 'string' }] as const

try {
  const options = { sources: flag, web: flag, into: path, engine: path, archive: path }
  const { values } = parseArgs({ options })
  const folder = resolve(values.into ?? join(sdk, 'build', values.web ? 'web' : ''))
  const engine = resolve(values.engine ?? join(folder, 'quickjs'))
  if (values.web) await layWebModules(folder)
  else {
    layQuickJs(engine, values.archive)
    await layAgentScript(folder)
  }
  console.log(values.web || values.sources ? folder : make(folder, engine))
} catch (error) {
  console.error(`embed: ${(error as Error).message}`)
  process.exitCode = 1
}

/** Returns the path of the library. */
function make(folder: string, engine: string): string {
  // `make` cannot take spaces, which the path of the checkout may have.
  const [build, quickjs] = [folder, engine].map((one) => relative(sdk, one))
  const words = ['-s', '-j2', `BUILD=${build}`, `ENGINE=${quickjs}`, `${build}/libmyelin_embed.a`]
  execFileSync('make', words, { cwd: sdk, stdio: 'inherit' })
  return join(folder, 'libmyelin_embed.a')
}
