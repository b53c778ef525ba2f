// Asks the compiler for the public calls that take options: the exports that are stable or that the
// manual names, and every method of what they return.

import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  API,
  type Checker,
  type Project,
  type Signature,
  SignatureKind,
  SymbolFlags,
  type Type,
  TypeFlags,
  type Symbol as TypeSymbol,
} from 'typescript/unstable/sync'
import { type EntryPoint, entryPoints } from './entry-points.ts'
import { stabilityOf } from './stability.ts'

export interface OptionCall {
  /** How a program gets there, as in `myelin:createAgent().vault.open().keys`. */
  readonly path: string
  /** The place of the options among the arguments. */
  readonly index: number
  readonly names: readonly string[]
}

type Step = readonly [path: string, type: Type | undefined]

const objectLike = TypeFlags.Object | TypeFlags.Intersection

/** Leaves out what `isLeftOut` names by its path, with everything below it. */
export function optionCalls(root: string, isLeftOut: (path: string) => boolean): OptionCall[] {
  const entries = entryPoints(root)
  using cleanup = new DisposableStack()
  const folder = mkdtempSync(join(tmpdir(), 'myelin-calls-'))
  cleanup.defer(() => rmSync(folder, { recursive: true }))
  const settings = {
    extends: join(root, 'tsconfig.base.json'),
    compilerOptions: { composite: false, typeRoots: [join(root, 'node_modules/@types')] },
    files: entries.map(({ source }) => join(root, source)),
  }
  const openProject = join(folder, 'tsconfig.json')
  writeFileSync(openProject, JSON.stringify(settings))
  const api = cleanup.adopt(new API({ cwd: root }), (open) => open.close())
  const project = api.updateSnapshot({ openProject }).getProjects()[0] as Project
  const roots = publicExports(root, entries, project)
  // The agent comes first, so that what it shares with others is found by the path through it.
  const isAgent = ([path]: Step) => path === 'myelin:createAgent'
  const seen = new Set<number | string>()
  return [roots.filter(isAgent), roots].flatMap((steps) =>
    walk(project.checker, [...steps], seen, isLeftOut),
  )
}

function publicExports(root: string, entries: readonly EntryPoint[], project: Project): Step[] {
  const { checker, program } = project
  const pages = [
    'README.md',
    'docs/{start,guides,concepts,operations,reference}/**/*.md',
    'spec/*.md',
  ]
  const manual = globSync(pages, { cwd: root })
    .filter((page) => !page.endsWith('stability.md'))
    .map((page) => readFileSync(join(root, page), 'utf8'))
    .join('\n')
  const mentions = /import \{([^}]*)\} from 'myelin|`(?:new )?(\w+[A-Z]\w+(?=[`.])|\w+(?=\())/g
  const named = new Set(
    [...manual.matchAll(mentions)].flatMap(([, list, one]) => (list ?? one)?.match(/\w+/g) ?? []),
  )
  return entries.flatMap(({ name: entry, source }) => {
    const file = program.getSourceFile(join(root, source))
    const module = file && checker.getSymbolAtLocation(file)
    return (module === undefined ? [] : checker.getExportsOfModule(module))
      .filter(({ name }) => stabilityOf(entry, name) === 'stable' || named.has(name))
      .map((one): Step => [`${entry}:${one.name}`, checker.getTypeOfSymbol(one)])
  })
}

/** Breadth first, so that each call is found by its shortest path. */
function walk(
  checker: Checker,
  steps: Step[],
  seen: Set<number | string>,
  isLeftOut: (path: string) => boolean,
): OptionCall[] {
  const calls: OptionCall[] = []
  const isNew = (key: number | string) => !seen.has(key) && seen.add(key)
  for (const [path, type] of steps) {
    if (type === undefined || isLeftOut(path) || !isNew(type.id)) continue
    const inner = innerTypes(checker, type)
    for (const one of inner ?? []) steps.push([path, one])
    if (inner !== undefined || !(type.flags & objectLike)) continue
    for (const kind of [SignatureKind.Call, SignatureKind.Construct])
      for (const signature of checker.getSignaturesOfType(type, kind)) {
        if (!isNew(`${signature.declaration?.path}:${signature.declaration?.index}`)) continue
        const isPrivate =
          kind === SignatureKind.Construct &&
          signature.declaration?.resolve()?.getText().startsWith('private')
        if (!isPrivate)
          calls.push(...optionsOf(checker, signature).map((found) => ({ path, ...found })))
        steps.push([`${path}()`, checker.getReturnTypeOfSignature(signature)])
      }
    for (const member of checker.getPropertiesOfType(type))
      if (isPublic(checker, member))
        steps.push([`${path}.${member.name}`, checker.getTypeOfSymbol(member)])
  }
  return calls
}

/** The members of a union, or what a promise or a collection holds. */
function innerTypes(checker: Checker, type: Type): readonly Type[] | undefined {
  if (type.isUnionType()) return type.getTypes()
  const isContainer = type.isTypeReference() && !isOurs(type.getSymbol())
  return isContainer ? checker.getTypeArguments(type) : undefined
}

/** Options are called so, or can all be left out. Other objects are data. */
function optionsOf(checker: Checker, signature: Signature): Omit<OptionCall, 'path'>[] {
  return signature.getParameters().flatMap((parameter, index) => {
    const given = checker.getTypeOfSymbol(parameter)
    const type = given && checker.getNonNullableType(given)
    if (type === undefined || !(type.flags & objectLike)) return []
    const fields = checker.getPropertiesOfType(type)
    const optional = fields.filter(({ flags }) => flags & SymbolFlags.Optional)
    if (optional.length === 0 || !fields.every(isOurs)) return []
    const isCalledSo = /options|terms/i.test(`${parameter.name} ${checker.typeToString(type)}`)
    const names = fields.map(({ name }) => name)
    return isCalledSo || optional.length === fields.length ? [{ index, names }] : []
  })
}

function isPublic(checker: Checker, member: TypeSymbol): boolean {
  if (!isOurs(member) || /^(?:#|__|prototype$)/.test(member.name)) return false
  return !checker.getJsDocTagsOfSymbol(member).some(({ name }) => name === 'internal')
}

function isOurs(symbol: TypeSymbol | undefined): boolean {
  return symbol?.declarations[0]?.path.includes('node_modules') === false
}
