// Writes the stability of each exported name into its comment in the declaration files, where editors show it on hover. This
// happens after the compiler has run, so `@internal` strips nothing.

import type { Declaration } from './declarations.ts'
import { basesOf, membersOf } from './members.ts'
import { keywordsOf, type Outline } from './outline.ts'
import { promises, type Stability, stableMembers } from './stability.ts'

/** The types that have experimental members, with the members that are stable. */
type PartlyStable = readonly (readonly [Declaration, readonly string[]])[]

/** There a feature declares what it adds to an agent, as in `VaultMembers`. */
const featureFolder = /[\\/]dist[\\/](?:.*[\\/])?feature[\\/]/
const declaring = /^(?:function|class|interface|type|const|let) (\w+)/
const member = /^ {4}(?:readonly |static |get )*(\w+)\??[<(:]/

export class StabilityTags {
  readonly #outline: Outline
  readonly #partlyStable: PartlyStable

  constructor(outline: Outline) {
    this.#outline = outline
    const { items = [] } = outline.pages.find(({ name }) => name === 'myelin') ?? {}
    this.#partlyStable = items.flatMap(({ name, declaration }) => {
      const stable = Object.hasOwn(stableMembers, name) ? stableMembers[name] : undefined
      return stable ? this.#withBases(declaration).map((one) => [one, stable] as const) : []
    })
  }

  /** Whether this is a member of a stable type, but not stable itself. */
  isExperimental({ module, name }: Declaration, memberName: string): boolean {
    if (featureFolder.test(module.path) && /(?:Members|Network)$/.test(name)) return true
    return this.#partlyStable.some(
      ([one, stable]) => one.module === module && one.name === name && !stable.includes(memberName),
    )
  }

  /** The members that are called stable, but that the type lacks. */
  lacking(): string[] {
    const had = new Set<string>()
    for (const [{ module, statements }] of this.#partlyStable)
      for (const statement of statements)
        for (const { text } of membersOf(this.#outline.modules, module, statement) ?? [])
          had.add(memberNameOf(text) ?? '')
    return Object.values(stableMembers).flatMap((names) => names.filter((name) => !had.has(name)))
  }

  /** `text` is that of the declaration file at `path`. */
  tagged(path: string, text: string): string {
    const module = this.#outline.modules.at(path)
    const lines: string[] = []
    let owner: Declaration | undefined
    for (const line of text.split('\n')) {
      const name = declaring.exec(keywordsOf(line))?.[1]
      const memberName = member.exec(line)?.[1]
      if (name !== undefined) {
        owner = this.#outline.modules.named(module, name)
        addTag(lines, '', owner && this.#outline.stabilityOf(owner))
      } else if (owner && memberName !== undefined && this.isExperimental(owner, memberName))
        addTag(lines, '    ', 'experimental')
      lines.push(line)
    }
    return lines.join('\n')
  }

  #withBases(declaration: Declaration): Declaration[] {
    const { module, statements } = declaration
    const { modules } = this.#outline
    const bases = statements
      .flatMap(({ text }) => basesOf(keywordsOf(text).replace(/ \{.*/s, '')))
      .flatMap((base) => modules.named(module, base.replace(/<.*/, '')) ?? [])
      .flatMap((base) => this.#withBases(base))
    return [declaration, ...bases]
  }
}

export function memberNameOf(text: string): string | undefined {
  return member.exec(`    ${text}`)?.[1]
}

/** Adds the tag to the comment with which the lines end, or else a comment with the tag. An overload may have its own. */
function addTag(lines: string[], indent: string, stability: Stability | undefined): void {
  if (stability === undefined) return
  const tag = `@${stability} ${promises[stability]}`
  const last = lines.at(-1) ?? ''
  if (last.endsWith('*/') && lines.at(-2)?.includes(' * @experimental ') && last.trim() === '*/')
    return
  if (!last.endsWith('*/')) lines.push(`${indent}/** ${tag} */`)
  else {
    const before = last.slice(0, -2).trimEnd()
    lines.splice(-1, 1, ...(before === '' ? [] : [before]), `${indent} * ${tag}`, `${indent} */`)
  }
}
