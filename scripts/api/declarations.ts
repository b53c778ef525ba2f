// The declarations behind exported names. Follows `export { … } from` and imports through the declaration files that the compiler
// has written, within the packages of this project.

import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type Statement, statementsOf } from './statements.ts'

/** What a name stands for: one declaration, several overloads, or a type and a constant of one name. */
export interface Declaration {
  readonly name: string
  readonly module: Module
  readonly statements: readonly Statement[]
}

/** Where a name comes from: its name there, and the module that it is imported or exported from. */
interface Origin {
  readonly name: string
  readonly from: string
}

export interface Module {
  readonly path: string
  /** The comment at the head of the file. */
  readonly comment: string
  /** What the module exports, by name. A name of its own has no `from`. */
  readonly exports: ReadonlyMap<string, Partial<Origin> & { readonly isType: boolean }>
  readonly imports: ReadonlyMap<string, Origin>
  readonly declared: ReadonlyMap<string, readonly Statement[]>
}

const declaring =
  /^(export )?(?:declare )?(?:abstract )?(?:function|class|interface|type|const|let|namespace) (\w+)/

export class Modules {
  readonly #modules = new Map<string, Module>()
  /** The declaration file of each entry point, such as `@myelin/guard/audit`. */
  readonly #entries: ReadonlyMap<string, string>

  constructor(entries: ReadonlyMap<string, string>) {
    this.#entries = entries
  }

  at(path: string): Module {
    const known = this.#modules.get(path)
    if (known !== undefined) return known
    if (!existsSync(path)) throw new Error(`${path} is missing: run npm run build`)
    const module = readModule(path)
    this.#modules.set(path, module)
    return module
  }

  /** What a module exports under a name. Undefined for what other projects declare. */
  exported(module: Module, name: string): Declaration | undefined {
    const origin = module.exports.get(name)
    if (origin?.from === undefined) return this.named(module, origin?.name ?? name)
    return this.#from(module, { name: origin.name ?? name, from: origin.from })
  }

  /** What a name means inside a module. Undefined for type parameters, built-in types and what other projects declare. */
  named(module: Module, name: string): Declaration | undefined {
    const statements = module.declared.get(name)
    if (statements !== undefined) return { name, module, statements }
    const origin = module.imports.get(name)
    return origin && this.#from(module, origin)
  }

  /** What an import in a module leads to. Undefined for other projects. */
  imported(module: Module, from: string): Module | undefined {
    const path = from.startsWith('.')
      ? join(dirname(module.path), from.replace(/\.[jt]s$/, '.d.ts'))
      : this.#entries.get(from)
    return path === undefined ? undefined : this.at(path)
  }

  #from(module: Module, { name, from }: Origin): Declaration | undefined {
    const origin = this.imported(module, from)
    return origin && this.exported(origin, name)
  }
}

function readModule(path: string): Module {
  const source = readFileSync(path, 'utf8')
  const exports = new Map<string, Partial<Origin> & { isType: boolean }>()
  const imports = new Map<string, Origin>()
  const declared = new Map<string, Statement[]>()
  const statements = statementsOf(source)
  for (const statement of statements) {
    const { text } = statement
    const [, isExport, name] = declaring.exec(text) ?? []
    if (name !== undefined) {
      declared.set(name, [...(declared.get(name) ?? []), statement])
      if (isExport) exports.set(name, { isType: false })
      continue
    }
    const [, keyword, type, list = '', from] =
      /^(import|export) (type )?\{([^}]*)\}(?: from '(.+)')?/.exec(text) ?? []
    for (const [, ownType, original = '', alias = original] of list.matchAll(
      /(type )?(\w+)(?: as (\w+))?(?:,|\s*$)/g,
    )) {
      const isType = (type ?? ownType) !== undefined
      if (keyword === 'export')
        exports.set(alias, { name: original, ...(from && { from }), isType })
      else if (from !== undefined) imports.set(alias, { name: original, from })
    }
  }
  const [head] = statements
  const comment = head !== undefined && !declaring.test(head.text) ? head.comment : ''
  return { path, comment, exports, imports, declared }
}
