// The libraries for schedules, CSV and workbooks are dependencies that npm can update: the installed package runs those in
// node_modules, and has no copy of them.

import assert from 'node:assert/strict'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageEnvironment } from '@myelin/fixtures/package/package-folder'
import { sheetOf, workbookOf } from '@myelin/fixtures/tables/workbook'
import { runTool } from '@myelin/testkit'

/** Each with a text of its code that a minifier would keep. */
const libraries = {
  'cron-parser': 'Invalid explicit day of month definition',
  fflate: 'invalid zip data',
  papaparse: 'UndetectableDelimiter',
  'read-excel-file': 'xl/_rels/workbook.xml.rels',
}

const program = `
import { registerHooks } from 'node:module'

const urls = []
registerHooks({ load: (url, context, next) => (urls.push(url), next(url, context)) })
const { createAgent } = await import('myelin')
const { openTable } = await import('myelin/tables')

const tables = []
for (const path of ['table.csv', 'table.xlsx']) {
  const table = await openTable(path)
  const batches = await Array.fromAsync(table.batches())
  tables.push([table.columns, ...batches.flatMap(({ rows }) => rows)])
}
await using agent = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
agent.jobs.work('report', () => 'done')
const yearly = { cron: '30 2 1 1 *', timeZone: 'Asia/Tokyo', idempotencyKey: 'yearly' }
const schedule = await agent.jobs.submit('report', '', yearly)
const { dueMs } = await schedule.status()
console.log(JSON.stringify({ tables, due: new Date(dueMs).toISOString(), urls }))
`

/** `folder` is a project in which the package is installed. */
export async function checkLibraries(folder: string): Promise<void> {
  const loaded = await useLibraries(folder)
  const own = join(folder, 'node_modules/myelin')
  const read = (path: string) => readFileSync(join(own, path), 'utf8')
  const { dependencies } = JSON.parse(read('package.json'))
  const modules = globSync('*.mjs', { cwd: own }).map((path) => ({ path, code: read(path) }))
  for (const [name, text] of Object.entries(libraries)) {
    const urls = loaded.filter((url) => url.includes(`/node_modules/${name}/`))
    assert.ok(urls.length > 0, `${name} is not loaded from node_modules`)
    assert.match(dependencies[name] ?? '', /^\^\d/, `npm cannot update ${name}`)
    const isTypical = urls.some((url) => readFileSync(new URL(url), 'utf8').includes(text))
    assert.ok(isTypical, `${name} no longer has the text by which a copy is found`)
    const copy = modules.find(({ code }) => code.includes(text))
    assert.equal(copy?.path, undefined, `the package has a copy of ${name}`)
    assert.ok(!read('bundled.json').includes(`"${name}"`), `bundled.json lists ${name}`)
  }
}

/** Resolves to the URLs of all modules that the program has loaded. */
async function useLibraries(folder: string): Promise<readonly string[]> {
  const rows = [
    ['city', 'country'],
    ['Washington, D.C.', 'USA'],
  ]
  writeFileSync(join(folder, 'table.csv'), 'city,country\n"Washington, D.C.",USA\n')
  writeFileSync(join(folder, 'table.xlsx'), workbookOf(sheetOf(rows)))
  writeFileSync(join(folder, 'libraries.js'), program)
  const options = { cwd: folder, environment: packageEnvironment }
  const { code, stdout, stderr } = await runTool(process.execPath, ['libraries.js'], options)
  assert.equal(code, 0, stderr)
  const { tables, due, urls } = JSON.parse(stdout)
  assert.deepEqual(tables, [rows, rows])
  // Tokyo is nine hours ahead of UTC.
  assert.match(due, /-12-31T17:30:00\.000Z$/)
  return urls
}
