// Lets Node.js run the files of a common start as scripts, for which the package can keep compiled code
// (runtime/node/src/loader). Modules import such a file as `#NAME`. For Node.js, that name leads to a small module that runs the
// script. For a bundler, it leads to the file itself. So a program never has both forms.

import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Script } from 'node:vm'
import type { ESTree } from 'rolldown/utils'
import { parseSync } from 'rolldown/utils'
import { hostName, scriptOf } from '../runtime/node/src/loader/script-form.ts'
import { write } from './bundle.ts'

/** The field `imports` of the package's manifest. */
export type Imports = Record<string, Readonly<Record<string, string>>>

type Edit = readonly [start: number, end: number, text: string]
type Parsed = ReturnType<typeof parseSync>

const isStartFile = /^\.\/(?:start-|runtime\.js-)/

/** Writes the loader into the folder of the package, and changes the imports of its modules. */
export async function layScripts(folder: string, version: string): Promise<Imports> {
  // With the version in its name, a program that outlives an upgrade gets no second loader.
  const loader = `script-loader-${version}`
  const modules = new Map<string, string>(
    readdirSync(folder)
      .filter((file) => file.endsWith('.mjs'))
      .map((file) => [`./${file}`, readFileSync(join(folder, file), 'utf8')] as const),
  )
  await write(
    { [loader]: 'runtime/node/src/loader/script-loader.ts' },
    { folder, isOutside: () => true },
  )
  const parsed = new Map([...modules].map(([file, code]) => [file, parseSync(file, code)]))
  const isScript = (file: string): boolean => {
    const sources = parsed.get(file)?.program.body.map(forwardedFrom) ?? []
    const isForwarder = sources.every((one) => one === 'itself' || (one && isScript(one)))
    return isStartFile.test(file) || (sources.some((one) => one !== 'itself') && isForwarder)
  }
  const scripts = new Set([...modules.keys()].filter(isScript))
  const imports: Imports = {}
  for (const [file, code] of modules) {
    const module = parsed.get(file) as Parsed
    const changed = withPackageImports(code, module, scripts)
    writeFileSync(join(folder, file), changed)
    if (!scripts.has(file)) continue
    requireScriptForm(file, changed)
    const facade = file.replace(/\.mjs$/, '.run.mjs')
    writeFileSync(join(folder, facade), facadeOf(file, exportsOf(file, parsed), loader))
    const others = { module: file, bun: file, deno: file }
    imports[importNameOf(file)] = { ...others, 'module-sync': facade, default: file }
  }
  return imports
}

/** Where a statement takes names from, or undefined if it is code. */
function forwardedFrom(statement: ESTree.Statement | ESTree.Directive): string | undefined {
  if (statement.type === 'ImportDeclaration' || statement.type === 'ExportAllDeclaration')
    return statement.source.value
  if (statement.type !== 'ExportNamedDeclaration' || statement.declaration) return undefined
  return statement.source?.value ?? 'itself'
}

function importNameOf(file: string): string {
  return file.replace(/^\.\/(.*)\.mjs$/, '#$1')
}

function withPackageImports(
  code: string,
  { program, module }: Parsed,
  scripts: Set<string>,
): string {
  const sources = program.body.flatMap((one) => ('source' in one && one.source) || [])
  const required = [...code.matchAll(/(?<=\brequire\()'[^']+'/g)].map(({ 0: text, index }) => ({
    start: index,
    end: index + text.length,
  }))
  const names = [...sources, ...module.dynamicImports.map((one) => one.moduleRequest), ...required]
  return edited(
    code,
    names.flatMap(({ start, end }): Edit[] => {
      const file = code.slice(start + 1, end - 1)
      return scripts.has(file) ? [[start + 1, end - 1, importNameOf(file)]] : []
    }),
  )
}

/** Fails unless the script, which the loader makes without a parser, means the same as the module. */
function requireScriptForm(file: string, code: string): void {
  const { program, module, comments } = parseSync(file, code)
  assert.ok(!code.includes(hostName), `${file} uses the name ${hostName}`)
  new Script(scriptOf(code), { filename: file })
  const syntax = new Set([...module.dynamicImports, ...module.importMetas].map((one) => one.start))
  for (const { index } of code.matchAll(/(?<!`)import(?:\(|\.meta)/g)) {
    const isComment = comments.some(({ start, end }) => start <= index && index < end)
    assert.ok(syntax.delete(index) || isComment, `the loader would change a text in ${file}`)
  }
  assert.equal(syntax.size, 0, `the loader would miss an import in ${file}`)
  const changing = changingNames(program)
  for (const statement of program.body) {
    const from = forwardedFrom(statement)
    assert.ok(!from?.startsWith('.'), `the script ${file} would import the module ${from}`)
    if (statement.type === 'ImportDeclaration' && !from?.startsWith('node:'))
      for (const { type } of statement.specifiers)
        assert.equal(type, 'ImportSpecifier', `the script ${file} would import all of ${from}`)
    if (statement.type === 'ExportNamedDeclaration')
      for (const name of statement.specifiers.map(({ local }) => nameOf(local)))
        assert.ok(!changing.has(name), `the importers of ${file} would miss a change of ${name}`)
  }
}

/** The variables of a module that may get another value. The bundler gives a `var` one value, unless it declares it without. */
function changingNames({ body }: ESTree.Program): Set<string> {
  return new Set(
    body.flatMap((statement) =>
      statement.type === 'VariableDeclaration'
        ? statement.declarations.flatMap(({ id, init }) =>
            id.type === 'Identifier' && (statement.kind === 'let' || !init) ? id.name : [],
          )
        : [],
    ),
  )
}

function nameOf(name: ESTree.ModuleExportName): string {
  assert.ok(name.type === 'Identifier', 'a module exports a string as a name')
  return name.name
}

function exportsOf(file: string, parsed: ReadonlyMap<string, Parsed>): string[] {
  return (parsed.get(file)?.program.body ?? []).flatMap((statement) => {
    if (statement.type === 'ExportAllDeclaration') return exportsOf(statement.source.value, parsed)
    if (statement.type !== 'ExportNamedDeclaration') return []
    return statement.specifiers.map(({ exported }) => nameOf(exported))
  })
}

/** The name of an export may be a reserved word. */
function facadeOf(file: string, names: readonly string[], loader: string): string {
  return [
    `import { run } from './${loader}.mjs'`,
    `const { ${names.map((name) => `${name}: _${name}`).join(', ')} } = run('${importNameOf(file)}')`,
    `export { ${names.map((name) => `_${name} as ${name}`).join(', ')} }\n`,
  ].join('\n')
}

function edited(code: string, edits: readonly Edit[]): string {
  const parts: string[] = []
  let offset = 0
  for (const [start, end, text] of edits.toSorted(([one], [other]) => one - other)) {
    parts.push(code.slice(offset, start), text)
    offset = end
  }
  return parts.join('') + code.slice(offset)
}
