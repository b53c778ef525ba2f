// Builds the page of the dashboard: one script with its libraries, and one style sheet.

import { readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
import { rolldown } from 'rolldown'

export interface BuiltPage {
  /** The content of each file, by its name. */
  readonly files: ReadonlyMap<string, string>
  /** The paths of the modules that went into the script. */
  readonly modules: readonly string[]
}

const folder = resolve(import.meta.dirname, '../features/dashboard/page')

export async function bundlePage(): Promise<BuiltPage> {
  await using build = await rolldown({
    input: join(folder, 'main.tsx'),
    cwd: folder,
    platform: 'browser',
    resolve: { conditionNames: ['@myelin/source', 'browser', 'import'] },
  })
  const [script] = (await build.generate({ minify: true })).output
  const sheets = [
    createRequire(`${folder}/`).resolve('uplot/dist/uPlot.min.css'),
    ...readdirSync(join(folder, 'styles'))
      .sort()
      .map((name) => `styles/${name}`),
  ]
  const read = (path: string): string => readFileSync(resolve(folder, path), 'utf8')
  const files = new Map([
    ['index.html', read('index.html')],
    ['icon.svg', read('icon.svg')],
    ['page.css', sheets.map(read).join('\n')],
    ['page.js', script.code],
  ])
  return { files, modules: script.moduleIds }
}
